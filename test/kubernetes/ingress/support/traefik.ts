import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { CertificateAuthority } from '@carillon/test-apiserver'
import { writeImages } from '../../../support/cluster/image.ts'

export const traefikVersion = '3.7.1'
const image = `localhost/traefik:${traefikVersion}`
const folder = fileURLToPath(
  new URL(`../../../../node_modules/.cache/carillon/traefik-${traefikVersion}`, import.meta.url),
)

/** Builds an image from conda-forge's Traefik, unless it is cached, and returns its archive. */
export async function traefikImage(): Promise<string> {
  const archive = `${folder}.tar`
  if (existsSync(archive)) return archive
  rmSync(folder, { recursive: true, force: true })
  const [prefix, root] = [join(folder, 'conda'), join(folder, 'root')]
  const channel = ['--override-channels', '--channel', 'conda-forge']
  await promisify(execFile)('micromamba', [
    'create',
    '--yes',
    '--prefix',
    prefix,
    ...channel,
    `traefik=${traefikVersion}`,
  ])
  mkdirSync(root)
  copyFileSync(join(prefix, 'bin/traefik'), join(root, 'traefik'))
  renameSync(await writeImages(root, [image], { Entrypoint: ['/traefik'] }), archive)
  rmSync(folder, { recursive: true })
  return archive
}

const labels = { app: 'ingress' }
const rbac = 'rbac.authorization.k8s.io'
const watched = (group: string, ...resources: readonly string[]): object => ({
  apiGroups: [group],
  resources,
  verbs: ['get', 'list', 'watch'],
})

export const traefikPermissions: readonly object[] = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'traefik' } },
  {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'traefik' },
    rules: [
      watched('', 'services', 'secrets', 'configmaps', 'nodes', 'namespaces', 'pods'),
      watched('discovery.k8s.io', 'endpointslices'),
      watched('networking.k8s.io', 'ingresses', 'ingressclasses'),
      { apiGroups: ['networking.k8s.io'], resources: ['ingresses/status'], verbs: ['update'] },
    ],
  },
  {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: 'traefik' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'traefik' },
    subjects: [{ kind: 'ServiceAccount', name: 'traefik', namespace: 'default' }],
  },
]

const tlsFolder = '/etc/traefik/tls'

/** The Secret with Traefik's default certificate, and with the configuration file that names it. */
export function traefikCertificate(configuration: string): object {
  const { certificate, key } = new CertificateAuthority().issue({ commonName: 'ingress', hosts: ['ingress'] })
  const stringData = { 'tls.crt': certificate, 'tls.key': key, 'tls.yaml': configuration }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'ingress-tls' }, stringData }
}

/** Two replicas on different nodes, with the rollout strategy and the readiness probe of Traefik's own chart. */
export const traefikDeployment = (args: readonly string[], tolerations: readonly object[]): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'ingress' },
  spec: {
    replicas: 2,
    selector: { matchLabels: labels },
    strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    template: {
      metadata: { labels },
      spec: {
        serviceAccountName: 'traefik',
        tolerations,
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' },
            ],
          },
        },
        volumes: [{ name: 'tls', secret: { secretName: 'ingress-tls' } }],
        containers: [
          {
            name: 'traefik',
            image,
            args: [
              '--global.checknewversion=false',
              '--ping=true',
              '--entrypoints.traefik.address=:8080',
              '--entrypoints.web.address=:8000',
              '--entrypoints.websecure.address=:8443',
              '--providers.kubernetesingress.ingressendpoint.publishedservice=default/ingress',
              `--providers.file.filename=${tlsFolder}/tls.yaml`,
              ...args,
            ],
            volumeMounts: [{ name: 'tls', mountPath: tlsFolder }],
            readinessProbe: {
              httpGet: { path: '/ping', port: 8080 },
              initialDelaySeconds: 2,
              periodSeconds: 10,
              timeoutSeconds: 2,
              failureThreshold: 1,
            },
            resources: { requests: { cpu: '300m' } },
          },
        ],
      },
    },
  },
})
