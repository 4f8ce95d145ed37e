import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { webhookConfiguration } from '@carillon/kubernetes'
import { KubeApiServer, type NewObject } from '@carillon/test-apiserver'
import { beforeEach, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { chartFolder, helm, helmAsync, rendered, renderedText } from '../../support/api-server/chart.ts'
import type { Json } from '../../support/api-server/json.ts'
import { kustomized, kustomizedFiles, objectsOf, withComponents } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { currentImage } from '../../support/current-image.ts'

const namespace = 'metallb-system'

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

/**
 * Normalizes an object for comparison: removes its labels and Helm's resource-policy annotation. Also removes
 * the namespace that kustomize adds to admission policies and that the API server drops.
 */
function normalize({ metadata, ...object }: Json): Json {
  const { labels: _labels, annotations = {}, ...rest } = metadata
  if (object.kind.startsWith('ValidatingAdmissionPolicy')) delete rest.namespace
  const { 'helm.sh/resource-policy': _policy, ...others } = annotations
  return {
    ...object,
    metadata: { ...rest, ...(Object.keys(others).length > 0 ? { annotations: others } : {}) },
  }
}

const keyOf = ({ kind, metadata }: Json): string => `${kind} ${metadata.name}`

/** Indexes objects by kind and name. Omits the Namespace object, which the chart does not create. */
const byName = (objects: readonly NewObject[]): Readonly<Record<string, Json>> =>
  Object.fromEntries(
    objects
      .map(normalize)
      .filter(({ kind }) => kind !== 'Namespace')
      .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
      .map(object => [keyOf(object), object]),
  )

const container = (objects: readonly NewObject[], kind: string): Json =>
  (objects.find(one => one.kind === kind) as Json).spec.template.spec.containers[0]

const monitoring = { podMonitor: { enabled: true }, prometheusRule: { enabled: true } }

describe('Helm chart', () => {
  it('passes helm lint --strict', () => {
    expect(helm(['lint', '--strict', chartFolder])).toMatchObject({ code: 0 })
  })

  it('renders the same objects as the kustomize base', () => {
    expect(byName(rendered())).toEqual(byName(kustomized('base')))
  })

  it('passes --address-reuse-delay only if the value is set', () => {
    const { args } = container(rendered({ controller: { addressReuseDelay: 0 } }), 'Deployment')
    expect(args).toContain('--address-reuse-delay=0')
    expect(container(rendered(), 'Deployment').args.join()).not.toContain('delay')
  })

  it.each(['DaemonSet', 'Deployment'])('allows insecure gossip in the %s only on request', kind => {
    const variable = { name: 'CARILLON_GOSSIP_INSECURE', value: '1' }
    const envWith = (gossip: object): Json => container(rendered({ speaker: { gossip } }), kind).env
    expect(envWith({ insecure: true })).toContainEqual(variable)
    expect(envWith({})).not.toContainEqual(variable)
    // Null removes the value, which `helm upgrade --reuse-values` lacks if the installed chart did.
    expect(envWith({ insecure: null })).toEqual(envWith({}))
  })

  it('refuses text as speaker.gossip.insecure, because "false" would count as true', () => {
    expect(() => rendered({ speaker: { gossip: { insecure: 'false' } } })).toThrow(/insecure/)
  })

  it('mounts the IPAM token only in the controller and allows egress to the IPAM', () => {
    const ipam = { url: 'https://netbox.test:8443', kind: 'netbox', cluster: 'prod', secretName: 'netbox' }
    const objects = rendered({ ipam, networkPolicy: { enabled: true } })
    expect(container(objects, 'Deployment')).toMatchObject({
      args: expect.arrayContaining([
        '--ipam-url=https://netbox.test:8443',
        '--ipam=netbox',
        '--ipam-cluster=prod',
      ]),
      volumeMounts: [{ name: 'ipam', mountPath: '/etc/carillon/ipam', readOnly: true }],
    })
    const using = objects.filter(one => JSON.stringify(one).includes('"secretName":"netbox"'))
    expect(using.map(({ kind }) => kind)).toEqual(['Deployment'])
    const policy = objects.find(({ kind }) => kind === 'NetworkPolicy') as Json
    expect(policy.spec.egress).toContainEqual({
      ports: [{ port: 8443 }, { port: 53, protocol: 'UDP' }, { port: 53 }],
    })
  })

  it('omits the admission policy on Kubernetes 1.29, which does not support it', () => {
    const { out } = helm([
      'template',
      'carillon',
      chartFolder,
      '--namespace',
      namespace,
      '--kube-version',
      '1.29.0',
    ])
    expect(byName(objectsOf(out))).toEqual(byName(withComponents('without-admission-policy')))
  })

  it('grants no permission to patch Pods if Pod failover is disabled', () => {
    const text = renderedText({ controller: { podFailover: 'none' }, networkPolicy: { enabled: true } })
    expect(text).toContain('--pod-failover=none')
    expect(text).not.toContain('pods/status')
    expect(text).not.toContain('10250')
    expect(renderedText()).toContain('pods/status')
  })

  it('lets Pod failover mark the cluster DNS, and speakers list no Ingresses, with the scope "all"', () => {
    const text = renderedText({ controller: { podFailover: 'all' } })
    expect(text).toContain('--pod-failover=all')
    expect(text).toContain('carillon-pod-failover')
    for (const word of ['kube-dns', 'ingresses']) {
      expect(text).not.toContain(word)
      expect(renderedText()).toContain(word)
    }
  })

  it('matches the l2-only overlay if password Secrets are disabled', () => {
    const values = { speaker: { bgp: { passwordSecrets: false } } }
    expect(byName(rendered(values))).toEqual(byName(kustomized('overlays/l2-only')))
  })

  it('matches the bgp overlay, plus --bgp-listen, if speaker.bgp.listen is set', () => {
    const objects = rendered({ speaker: { bgp: { listen: '0.0.0.0' } } })
    const { args } = container(objects, 'DaemonSet')
    expect(args.pop()).toBe('--bgp-listen=0.0.0.0')
    expect(byName(objects)).toEqual(byName(kustomized('overlays/bgp')))
  })

  it('extends the termination grace period of speakers for speaker.bgp.drainTimeMs', () => {
    const objects = rendered({ speaker: { bgp: { drainTimeMs: 10_000 } } })
    expect(container(objects, 'DaemonSet').args).toContain('--bgp-drain-time=10000')
    expect(JSON.stringify(objects)).toContain('"terminationGracePeriodSeconds":13')
  })

  it('matches the openelb overlay if openelb is enabled', () => {
    const objects = rendered({ openelb: { enabled: true } })
    expect(container(objects, 'Deployment').args).toContain('--openelb')
    expect(byName(objects)).toEqual(byName(kustomized('overlays/openelb')))
  })

  it('adds NET_ADMIN only if routes are imported', () => {
    const { args, securityContext } = container(
      rendered({ speaker: { bgp: { import: ['0.0.0.0/0'] } } }),
      'DaemonSet',
    )
    expect(args).toContain('--bgp-import=0.0.0.0/0')
    expect(securityContext.capabilities.add).toEqual(['NET_RAW', 'SYS_NICE', 'NET_ADMIN'])
    const usual = container(rendered(), 'DaemonSet')
    expect(usual.securityContext.capabilities.add).toEqual(['NET_RAW', 'SYS_NICE'])
  })

  it('matches the kustomize components for direct server return and egress', () => {
    for (const [speaker, component] of [
      [{ directReturn: 'annotated' }, 'direct-return'],
      [{ egress: { enabled: true } }, 'egress'],
    ] as const)
      expect(byName(rendered({ speaker })), component).toEqual(byName(withComponents(component)))
  })

  it('matches the kustomize components for metrics and the network policy', () => {
    const values = { metrics: { enabled: true, ...monitoring }, networkPolicy: { enabled: true } }
    expect(byName(rendered(values))).toEqual(byName(withComponents('metrics', 'network-policy')))
  })

  it('matches the RBAC and container of the servicelb overlay, with a separate class, if serviceLB is enabled', () => {
    const isOwn = ({ metadata }: NewObject): boolean =>
      metadata?.name?.startsWith('carillon-servicelb') === true
    const isRest = (one: NewObject): boolean => isOwn(one) && one.kind !== 'Deployment'
    const objects = rendered({ serviceLB: { enabled: true } }, 'carillon-system')
    const overlay = kustomized('overlays/servicelb')
    expect(byName(objects.filter(isRest))).toEqual(byName(overlay.filter(isRest)))
    const { image: _, resources: _r, args, ...rest } = container(objects.filter(isOwn), 'Deployment')
    const { image: _i, resources: _s, ...same } = container(overlay, 'Deployment')
    expect({ ...rest, args: args.slice(0, -1) }).toEqual(same)
    expect(args.at(-1)).toBe('--lb-class=carillon.io/nodes')
    expect(byName(objects.filter(one => !isOwn(one)))).toEqual(byName(rendered({}, 'carillon-system')))
    const loadBalancerClass = 'example.com/lb'
    const both = { loadBalancerClass, serviceLB: { enabled: true, loadBalancerClass } }
    expect(() => rendered(both)).toThrow('choose a different class')
  })

  it('matches the priority-quota component, and the quota covers both priority classes', () => {
    const objects = rendered({ priorityQuota: { enabled: true } })
    expect(byName(objects)).toEqual(byName(withComponents('priority-quota')))
    const quota: Json = objects.find(({ kind }) => kind === 'ResourceQuota')
    const classes = ['Deployment', 'DaemonSet'].map(
      kind => (objects.find(one => one.kind === kind) as Json).spec.template.spec.priorityClassName,
    )
    expect(quota.spec.scopeSelector.matchExpressions[0].values.toSorted()).toEqual(classes.toSorted())
  })

  it('matches the metrics-secure component and accepts a custom reader and certificate', () => {
    const secure = { enabled: true }
    const values = { metrics: { enabled: true, secure, ...monitoring } }
    expect(byName(rendered(values))).toEqual(byName(withComponents('metrics-secure')))
    const reader = { serviceAccount: 'prometheus', namespace: 'monitoring' }
    const objects = rendered({
      metrics: { enabled: true, secure: { enabled: true, secretName: 'ours', reader } },
    })
    const binding: Json = objects.find(one => keyOf(one) === 'ClusterRoleBinding carillon-metrics-reader')
    expect(binding.subjects).toEqual([
      { kind: 'ServiceAccount', name: 'prometheus', namespace: 'monitoring' },
    ])
    for (const kind of ['Deployment', 'DaemonSet']) {
      const { args, volumeMounts } = container(objects, kind)
      const folder = '/etc/carillon/metrics-certificates'
      expect(args).toContain(`--metrics-cert-dir=${folder}`)
      const { name } = volumeMounts.find((one: Json) => one.mountPath === folder)
      const { volumes } = (objects.find(one => one.kind === kind) as Json).spec.template.spec
      expect(volumes).toContainEqual({ name, secret: { secretName: 'ours' } })
    }
  })

  it('renders the webhooks in full and grants no rotation permissions if certificates are managed externally', () => {
    const certificates = { secretName: 'ours', caBundle: 'YQ==', annotations: { 'example/inject': 'yes' } }
    const objects = rendered({ webhooks: { failurePolicy: 'Ignore', certificates } }, 'elsewhere')
    const configuration: Json = objects.find(({ kind }) => kind === 'ValidatingWebhookConfiguration')
    const { webhooks } = webhookConfiguration({ namespace: 'elsewhere', failurePolicy: 'Ignore' })
    expect(configuration.webhooks).toEqual(
      webhooks.map((one: Json) => ({ ...one, clientConfig: { ...one.clientConfig, caBundle: 'YQ==' } })),
    )
    const definition: Json = objects.find(({ metadata }) => metadata?.name === 'bgppeers.metallb.io')
    expect(definition.spec.conversion.webhook.clientConfig).toMatchObject({
      service: { namespace: 'elsewhere' },
      caBundle: 'YQ==',
    })
    for (const { metadata } of [configuration, definition])
      expect(metadata.annotations).toMatchObject({ 'example/inject': 'yes' })
    const rules = JSON.stringify(objects.filter(({ kind }) => kind === 'Role' || kind === 'ClusterRole'))
    expect(rules).not.toMatch(/metallb-webhook-cert|customresourcedefinitions|validatingwebhook/)
    expect(container(objects, 'Deployment').args).toContain('--disable-cert-rotation')
  })

  it('serves only BGPPeer v1beta2, without conversion, if webhooks are disabled', () => {
    const objects = rendered({ webhooks: { enabled: false } })
    const definition: Json = objects.find(({ metadata }) => metadata?.name === 'bgppeers.metallb.io')
    expect(definition.spec.conversion).toBeUndefined()
    expect(definition.spec.versions.map((one: Json) => [one.name, one.served])).toEqual([
      ['v1beta1', false],
      ['v1beta2', true],
    ])
    const kinds = new Set(objects.map(({ kind }) => kind))
    expect(kinds.has('Service') || kinds.has('ValidatingWebhookConfiguration')).toBe(false)
    expect(container(objects, 'Deployment').args).toContain('--webhook-mode=disabled')
  })

  it('passes values on as flags, ConfigMaps and Secrets', () => {
    const objects = rendered({
      image: { repository: 'registry.example:5000/carillon', tag: '1.2', pullPolicy: 'Always' },
      loadBalancerClass: 'example.io/lb,',
      logLevel: 'debug',
      controller: {
        image: { digest: `sha256:${'a'.repeat(64)}` },
        replicas: 3,
        extraArgs: ['--log-format=pretty'],
      },
      speaker: {
        gossip: { profile: 'lan', label: 'blue', secretName: 'key', config: { probeTimeout: '500ms' } },
        excludeInterfaces: ['^docker.*', '^cali'],
        ignoreExcludeLB: true,
        spread: true,
      },
      bgpPasswords: { tor: 'p{{w' },
    })
    const [controller, speaker] = ['Deployment', 'DaemonSet'].map(kind => container(objects, kind))
    expect(controller.image).toBe(`registry.example:5000/carillon@sha256:${'a'.repeat(64)}`)
    expect(speaker.image).toBe('registry.example:5000/carillon:1.2')
    expect(speaker.imagePullPolicy).toBe('Always')
    const common = ['--health-probe-port=17472', '--lb-class=example.io/lb,', '--log-level=debug']
    expect(controller.args).toEqual(['controller', ...common, '--gossip-label=blue', '--log-format=pretty'])
    expect(speaker.args).toEqual([
      'speaker',
      ...common,
      '--gossip-profile=lan',
      '--gossip-label=blue',
      '--ignore-exclude-lb',
      '--spread',
    ])
    const named = (kind: string, name: string): Json => objects.find(one => keyOf(one) === `${kind} ${name}`)
    expect(parse(named('ConfigMap', 'metallb-excludel2').data['excludel2.yaml'])).toEqual({
      announcedInterfacesToExclude: ['^docker.*', '^cali'],
    })
    expect(JSON.parse(named('ConfigMap', 'metallb-memberlist-config').data['config.json'])).toEqual({
      probeTimeout: '500ms',
    })
    expect(named('Secret', 'tor')).toMatchObject({
      type: 'kubernetes.io/basic-auth',
      stringData: { password: 'p{{w' },
    })
    expect(JSON.stringify(named('Role', 'carillon-controller').rules)).toContain('["key"]')
  })

  it("keeps Argo CD's Delete=false on the configuration objects through kustomize, unless crds.keep is false", () => {
    const key = 'argocd.argoproj.io/sync-options'
    const ipAddressPools = {
      lan: { addresses: ['192.0.2.0/28'] },
      other: { addresses: ['192.0.2.16/28'], annotations: { [key]: 'Prune=false' } },
      own: { addresses: ['192.0.2.32/28'], annotations: { [key]: 'Delete=confirm' } },
    }
    const options = (keep: boolean): Json => {
      const objects = kustomizedFiles({
        'kustomization.yaml': 'resources: [all.yaml]',
        'all.yaml': renderedText({ ipAddressPools, crds: { keep } }),
      }).filter(({ apiVersion }) => apiVersion === 'metallb.io/v1beta1')
      return Object.fromEntries(objects.map((one: Json) => [keyOf(one), one.metadata.annotations[key]]))
    }
    expect(options(true)).toEqual({
      'IPAddressPool lan': 'Delete=false',
      'IPAddressPool other': 'Prune=false,Delete=false',
      'IPAddressPool own': 'Delete=confirm',
      'L2Advertisement carillon': 'Delete=false',
    })
    expect(options(false)).toEqual({
      'IPAddressPool other': 'Prune=false',
      'IPAddressPool own': 'Delete=confirm',
    })
  })

  it('rejects invalid values and names each of them', () => {
    const wrong = {
      speakers: {},
      speaker: {
        gossip: { profil: 'lan', profile: 'quick' },
        resources: { limits: { cpu: 'much' } },
        extraArgs: ['sticky'],
      },
      controller: { replicas: 0 },
      image: { digest: 'sha256:12' },
      metrics: { port: 70_000 },
      // Too long for TCP-MD5.
      bgpPasswords: { tor: 'x'.repeat(81) },
      webhooks: { failurePolicy: 'fail' },
    }
    const { err } = helm(['template', 'carillon', chartFolder, '--values', '-'], JSON.stringify(wrong))
    for (const words of [
      "additional properties 'speakers' not allowed",
      "additional properties 'profil' not allowed",
      '/speaker/gossip/profile',
      '/speaker/resources',
      '/speaker/extraArgs/0',
      '/controller/replicas',
      '/image/digest',
      '/metrics/port',
      '/bgpPasswords/tor',
      '/webhooks/failurePolicy',
    ])
      expect(err).toContain(words)
  })

  it.each<[string, object]>([
    ['for all components', { image: { repository: '' } }],
    ['for one component', { speaker: { image: { repository: '' } } }],
    ['that is null', { image: { repository: null } }],
  ])('rejects an empty image repository %s and explains what to set', (_, values) => {
    expect(() => rendered(values)).toThrow('set it to the repository that has your image')
  })

  it('warns about the unpublished default image unless pullPolicy is Never', async () => {
    await using server = await KubeApiServer.start()
    const home = mkdtempSync(join(tmpdir(), 'carillon-'))
    const kubeconfig = join(home, 'kubeconfig')
    writeFileSync(kubeconfig, server.kubeconfig())
    const notes = async (...settings: readonly string[]): Promise<string> => {
      const words = ['install', 'carillon', chartFolder, '--dry-run=client', '--kubeconfig', kubeconfig]
      const { code, out, err } = await helmAsync([...words, ...settings.flatMap(one => ['--set', one])])
      expect([code, err]).toEqual([0, ''])
      return out.slice(out.indexOf('\nNOTES:'))
    }
    const warning = (image: string): string =>
      `WARNING: image.repository names no registry, and no public registry has ${image}.`
    try {
      expect(await notes()).toContain(warning(currentImage))
      expect(await notes('image.tag=0.3.0-1a2b3c4')).toContain(warning('carillon:0.3.0-1a2b3c4'))
      expect(await notes('controller.image.repository=registry.example/carillon')).toContain(
        warning(currentImage),
      )
      expect(await notes('image.repository=registry.example/carillon')).not.toContain('WARNING')
      expect(await notes('image.pullPolicy=Never')).not.toContain('WARNING')
    } finally {
      rmSync(home, { recursive: true })
    }
  })

  it('every default value has a schema description and a README entry', () => {
    const read = (name: string): string => readFileSync(join(chartFolder, name), 'utf8')
    const [schema, defaults, readme] = [
      JSON.parse(read('values.schema.json')),
      parse(read('values.yaml')),
      read('README.md'),
    ]
    const paths = (value: Json, at: readonly string[]): readonly string[] =>
      Object.entries<Json>(value).flatMap(([name, one]) => {
        const own = [...at, name]
        const described = own.reduce((inside: Json, part) => inside?.properties?.[part], schema)
        expect([own.join('.'), described?.description]).toEqual([own.join('.'), expect.any(String)])
        return described.properties && Object.keys(one).length > 0 ? paths(one, own) : [own.join('.')]
      })
    const all = paths(defaults, [])
    expect(all.length).toBeGreaterThan(40)
    expect(all.filter(path => !readme.includes(`| \`${path}\` |`))).toEqual([])
  })
})
