import { webhookConfiguration } from '@carillon/kubernetes'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { type ApiResponse, patchTypes } from '../../support/api-server/api.ts'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import { served } from '../../support/api-server/define.ts'
import { ControllerWebhooks } from '../../support/api-server/hooks.ts'
import type { Json } from '../../support/api-server/json.ts'
import { installedDefinitions } from '../../support/api-server/kube-fixture.ts'
import { eventually } from '../../support/eventually.ts'

const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations'
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const plurals: Readonly<Record<string, string>> = {
  BGPPeer: 'bgppeers',
  BFDProfile: 'bfdprofiles',
  IPAddressPool: 'ipaddresspools',
  L2Advertisement: 'l2advertisements',
  BGPAdvertisement: 'bgpadvertisements',
  Community: 'communities',
}

const object = (version: string, kind: string, name: string, spec: object): Json => ({
  apiVersion: `metallb.io/${version}`,
  kind,
  metadata: { name },
  spec,
})
const pool = (name: string, ...addresses: readonly string[]): Json =>
  object('v1beta1', 'IPAddressPool', name, { addresses })
const peer = (name: string, spec: object): Json =>
  object('v1beta2', 'BGPPeer', name, { myASN: 64512, peerASN: 64513, ...spec })

describe('admission and conversion webhooks', () => {
  let cluster: Cluster
  let hooks: ControllerWebhooks
  let namespace: string

  const at = ({ apiVersion, kind, metadata }: Json, home = namespace): string =>
    `/apis/${apiVersion}/namespaces/${home}/${plurals[kind]}/${metadata.name}`
  /** Creates an object, or patches it if it exists. */
  const write = async (body: Json, query = '', home = namespace): Promise<ApiResponse> => {
    const path = at(body, home)
    const made = await cluster.api.request('POST', `${path.slice(0, path.lastIndexOf('/'))}${query}`, {
      body,
    })
    return made.code === 409
      ? cluster.api.request('PATCH', `${path}${query}`, { body, type: patchTypes.merge })
      : made
  }
  /** Asserts that the object is rejected, and returns the error message. */
  const refused = async (body: Json, query = '', home = namespace): Promise<string> => {
    const { code, text, body: answer } = await write(body, query, home)
    expect(code, text).toBeGreaterThanOrEqual(400)
    return answer.message
  }
  /** Asserts that the objects are admitted, and returns the warnings. */
  const admitted = async (...all: readonly Json[]): Promise<readonly string[]> => {
    const warnings: string[] = []
    for (const one of all) {
      const { code, text, headers } = await write(one)
      expect(code, text).toBeLessThan(300)
      warnings.push(...[headers.warning ?? []].flat())
    }
    return warnings
  }
  const remove = (of: Json): Promise<ApiResponse> => cluster.api.request('DELETE', at(of))

  beforeAll(async () => {
    cluster = await startCluster()
    namespace = await cluster.namespace()
    hooks = await ControllerWebhooks.start(cluster.kubeconfig(), namespace, { lookMs: 50 })
    const { url } = hooks
    for (const definition of installedDefinitions()) {
      const { conversion } = definition.spec as Json
      if (conversion?.webhook !== undefined) conversion.webhook.clientConfig = { url: `${url}/convert` }
      await cluster.api.post(definitions, definition)
      await served(cluster.api, definition)
    }
    const configuration = webhookConfiguration({ namespace, url })
    // Use the maximum timeout, so that a busy machine is not mistaken for an unreachable webhook.
    const webhooks = configuration.webhooks.map(one => ({ ...one, timeoutSeconds: 30 }))
    await cluster.api.post(configurations, { ...configuration, webhooks })
    // The API server takes a moment to load its trusted certificates.
    for (const probe of [pool('probe', '10.9.0.0/24'), peer('probe', { peerAddress: '10.9.0.1' })])
      await eventually(
        'the webhooks to admit a probe',
        () => write(probe, '?dryRun=All'),
        ({ code }) => code === 201,
      )
  })
  beforeEach(async () => {
    for (const plural of Object.values(plurals))
      await cluster.api.delete(`/apis/metallb.io/v1beta1/namespaces/${namespace}/${plural}`)
  })
  afterAll(async () => {
    await cluster.api.request('DELETE', `${configurations}/metallb-webhook-configuration`)
    await hooks[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  it('admits valid objects without warnings', async () => {
    const warnings = await admitted(
      pool('first', '192.0.2.0/24'),
      object('v1beta1', 'L2Advertisement', 'l2', { ipAddressPools: ['first'] }),
      object('v1beta1', 'Community', 'names', { communities: [{ name: 'vpn', value: '65000:1' }] }),
      object('v1beta1', 'BGPAdvertisement', 'bgp', { communities: ['vpn'], aggregationLength: 26 }),
      object('v1beta1', 'BFDProfile', 'fast', { receiveInterval: 50 }),
      peer('tor', { peerAddress: '192.0.2.1', bfdProfile: 'fast' }),
    )
    expect(warnings).toEqual([])
  })

  it('a rejection names the webhook, the object and the field', async () => {
    const message = await refused(pool('first', '192.0.2.9-192.0.2.3'))
    expect(message).toContain(
      'admission webhook "ipaddresspoolvalidationwebhook.metallb.io" denied the request',
    )
    expect(message).toContain('IPAddressPool "first" spec.addresses[0]: ')
  })

  it('warns about a pool that overlaps a pool created just before', async () => {
    await admitted(pool('a', '192.0.2.0/24'))
    expect(await admitted(pool('b', '192.0.2.128/25'))).toEqual([
      expect.stringMatching(
        /192\.0\.2\.128\/25 overlaps with 192\.0\.2\.0\/24 .*the older pool takes precedence/,
      ),
    ])
  })

  it('admits a pool that replaces a pool deleted just before', async () => {
    for (let i = 0; i < 5; i++) {
      const one = pool(`pool-${i}`, '192.0.2.0/24')
      await admitted(one)
      expect((await remove(one)).code).toBe(200)
    }
  })

  it('warns when a pool change invalidates an advertisement', async () => {
    await admitted(
      pool('first', '192.0.2.0/24'),
      object('v1beta1', 'BGPAdvertisement', 'wide', { aggregationLength: 24 }),
    )
    expect(await admitted(pool('first', '192.0.2.0/28'))).toEqual([
      expect.stringMatching(/"wide.* spec\.aggregationLength: \/24 is wider than 192\.0\.2\.0\/28/),
    ])
  })

  it('rejects an invalid BGPPeer, also with disableMP and in v1beta1', async () => {
    const bad = { peerAddress: '192.0.2.1', holdTime: '1s' }
    for (const one of [
      peer('tor', bad),
      peer('tor', { ...bad, disableMP: true }),
      object('v1beta1', 'BGPPeer', 'tor', { myASN: 1, peerASN: 2, ...bad }),
    ]) {
      const message = await refused(one)
      expect(message).toContain('admission webhook "bgppeersvalidationwebhook.metallb.io" denied the request')
      expect(message).toContain('BGPPeer "tor" spec.holdTime: 1s is too short')
    }
  })

  it('warns about missing references, so that objects can be created in any order', async () => {
    expect(await admitted(peer('tor', { peerAddress: '192.0.2.1', bfdProfile: 'fast' }))).toEqual([
      expect.stringContaining('spec.bfdProfile: there is no BFDProfile \\"fast\\"'),
    ])
    expect(await admitted(object('v1beta1', 'BFDProfile', 'fast', {}))).toEqual([])
  })

  it('rejects deleting a BFDProfile while a peer uses it', async () => {
    const profile = object('v1beta1', 'BFDProfile', 'fast', {})
    const user = peer('tor', { peerAddress: '192.0.2.1', bfdProfile: 'fast' })
    await admitted(profile, user)
    const refusal = 'BGPPeer "tor" spec.bfdProfile: uses BFDProfile "fast"'
    expect((await remove(profile)).body.message).toContain(refusal)
    const profiles = `/apis/metallb.io/v1beta1/namespaces/${namespace}/bfdprofiles`
    expect((await cluster.api.request('DELETE', profiles)).body.message).toContain(refusal)
    for (const one of [user, profile]) expect((await remove(one)).code).toBe(200)
  })

  it('rejects objects in other namespaces', async () => {
    expect(await refused(pool('first', '192.0.2.0/24'), '', 'default')).toContain(
      `IPAddressPool "first" metadata.namespace: must be created in the namespace ${namespace}`,
    )
  })

  it('a dry run gets the same verdict and changes nothing', async () => {
    const secret = async (): Promise<Json> =>
      (await cluster.api.get(`/api/v1/namespaces/${namespace}/secrets/metallb-webhook-cert`)).metadata
    const before = await secret()
    expect((await write(pool('first', '192.0.2.0/24'), '?dryRun=All')).code).toBe(201)
    await refused(pool('first', 'nonsense'), '?dryRun=All')
    const pools = `/apis/metallb.io/v1beta1/namespaces/${namespace}/ipaddresspools`
    expect((await cluster.api.get(pools)).items).toEqual([])
    expect(await secret()).toEqual(before)
  })

  it('a BGPPeer survives a round trip through v1beta1', async () => {
    const spec = {
      myASN: 64512,
      dynamicASN: 'external',
      interface: 'eth1',
      holdTime: '0s',
      connectTime: '5s',
      passwordSecret: { name: 'key' },
      enableGracefulRestart: true,
      vrf: 'red',
      dualStackAddressFamily: true,
      nodeSelectors: [{ matchExpressions: [{ key: 'rack', operator: 'Exists' }] }],
    }
    const tor = object('v1beta2', 'BGPPeer', 'tor', spec)
    const inOld = at({ ...tor, apiVersion: 'metallb.io/v1beta1' })
    await admitted(tor)
    const before = await cluster.api.get(at(tor))
    const old = await cluster.api.get(inOld)
    expect(old.apiVersion).toBe('metallb.io/v1beta1')
    expect(old.spec).toMatchObject({ myASN: 64512, peerASN: 0, peerAddress: '' })
    old.metadata.labels = { touched: 'yes' }
    await cluster.api.put(inOld, old)
    const after = await cluster.api.get(at(tor))
    expect(after.spec).toEqual(before.spec)
    expect(after.metadata.labels).toEqual({ touched: 'yes' })
  })

  it('treats zero timers in a v1beta1 BGPPeer as unset', async () => {
    const spec = {
      myASN: 64512,
      peerASN: 64513,
      peerAddress: '192.0.2.1',
      holdTime: '0s',
      keepaliveTime: '0s',
    }
    await admitted(object('v1beta1', 'BGPPeer', 'old', spec))
    const { spec: made } = await cluster.api.get(at(object('v1beta2', 'BGPPeer', 'old', spec)))
    expect(made).not.toHaveProperty('holdTime')
    expect(made).not.toHaveProperty('keepaliveTime')
  })

  it('an unreachable webhook blocks creation but not deletion', async () => {
    const [first, second] = [pool('first', '192.0.2.0/24'), pool('second', '198.51.100.0/24')]
    const profile = object('v1beta1', 'BFDProfile', 'fast', {})
    await admitted(first, profile)
    const path = `${configurations}/metallb-webhook-configuration`
    const { webhooks } = await cluster.api.get(path)
    const gone = webhooks.map((one: Json) => ({
      ...one,
      clientConfig: { ...one.clientConfig, url: one.clientConfig.url.replace(/:\d+/, ':1') },
    }))
    await cluster.api.patch(path, 'merge', { webhooks: gone })
    const { body } = await eventually(
      'the webhook call to fail',
      () => write(second, '?dryRun=All'),
      ({ code }) => code === 500,
    )
    expect(body.message).toContain('failed calling webhook "ipaddresspoolvalidationwebhook.metallb.io"')
    for (const one of [first, profile]) expect((await remove(one)).code).toBe(200)
    await cluster.api.patch(path, 'merge', { webhooks })
    await eventually(
      'the webhook to admit the pool again',
      () => write(second, '?dryRun=All'),
      ({ code }) => code === 201,
    )
  })
})
