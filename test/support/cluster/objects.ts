import { currentImage } from '../../support/current-image.ts'

const system = 'metallb-system'

/** A metallb.io object in `metallb-system`. */
export const configuration = (kind: string, name: string, spec: object, version = 'v1beta1'): object => ({
  apiVersion: `metallb.io/${version}`,
  kind,
  metadata: { name, namespace: system },
  spec,
})

const server = `const large = Buffer.alloc(100e6)
require('node:http').createServer(({ url }, response) => {
  response.setHeader('connection', 'close')
  response.end(url === '/large' ? large : process.env.NODE)
}).listen(8080, '::')`

/** A pod on every node whose web server answers with the node's name, and at `/large` with 100 MB. */
export const webServers = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        terminationGracePeriodSeconds: 0,
        containers: [
          {
            name: 'web',
            image: currentImage,
            command: ['node', '-e', server],
            env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
            // Without a CPU request, the Pod has the lowest CPU weight on the node.
            resources: { requests: { cpu: '200m' } },
          },
        ],
      },
    },
  },
}

/** A StatefulSet of three web servers on different nodes, shaped like the databases that operators create. */
export const database: object = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'default' },
  spec: {
    replicas: 3,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: 'db' } },
    template: {
      metadata: { labels: { app: 'db' } },
      spec: {
        ...webServers.spec.template.spec,
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: 'kubernetes.io/hostname',
            whenUnsatisfiable: 'DoNotSchedule',
            // Exclude tainted servers from the spread.
            nodeTaintsPolicy: 'Honor',
            labelSelector: { matchLabels: { app: 'db' } },
          },
        ],
      },
    },
  },
}

/** A dual-stack Service for the web servers. */
export const webService = (
  name: string,
  annotations: Readonly<Record<string, string>> = {},
  spec: object = {},
): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', annotations },
  spec: {
    type: 'LoadBalancer',
    ipFamilyPolicy: 'RequireDualStack',
    selector: { app: 'web' },
    ports: [{ port: 80, targetPort: 8080 }],
    ...spec,
  },
})
