import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { currentImage } from '../../support/current-image.ts'
import { webService } from './objects.ts'
import type { ScenarioCluster } from './scenario-cluster.ts'

/** The port of HTTPS and QUIC. */
export const streamPort = 443
const server = readFileSync(fileURLToPath(new URL('../programs/stream-server.mjs', import.meta.url)), 'utf8')
const speakers = ['daemonset/carillon-speaker', '--namespace', 'metallb-system']

/** A Pod on each node with `stream-server.mjs`. */
export const streamServers: object = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'stream', namespace: 'default' },
  spec: {
    selector: { matchLabels: { app: 'stream' } },
    template: {
      metadata: { labels: { app: 'stream' } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: 'stream',
            image: currentImage,
            command: ['node', '--input-type=module', '-e', server, 'stream', '$(NODE)', '8443'],
            env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
            resources: { requests: { cpu: '100m' } },
          },
        ],
      },
    },
  },
}

/** A Service for the stream servers. */
export const streamService = (annotations: Readonly<Record<string, string>> = {}, name = 'stream'): object =>
  webService(name, annotations, {
    selector: { app: 'stream' },
    ports: [
      { name: 'https', port: streamPort, targetPort: 8443, protocol: 'TCP' },
      { name: 'quic', port: streamPort, targetPort: 8443, protocol: 'UDP' },
    ],
  })

/** Enables `--direct-return` on all speakers and waits for the rollout. */
export async function enableDirectReturn(cluster: ScenarioCluster): Promise<void> {
  const container = '/spec/template/spec/containers/0'
  const patch = [
    { op: 'add', path: `${container}/args/-`, value: '--direct-return=annotated' },
    { op: 'add', path: `${container}/securityContext/capabilities/add/-`, value: 'NET_ADMIN' },
  ]
  await cluster.kubectl('patch', ...speakers, '--type=json', '--patch', JSON.stringify(patch))
  await cluster.kubectl('rollout', 'status', ...speakers, '--timeout=55s')
}
