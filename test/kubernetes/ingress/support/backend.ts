import { webServers } from '../../../support/cluster/objects.ts'

/** Responds with its node and the client IP that the Ingress controller saw. `/slow` takes five seconds. */
const server = `require('node:http').createServer(({ url, headers }, response) => {
  const end = () => response.end(process.env.NODE + ' ' + headers['x-forwarded-for'])
  if (url === '/slow') setTimeout(end, 5000)
  else end()
}).listen(8080, '::')`

const { template } = webServers.spec

const ingress = (name: string, annotations: object): object => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name, annotations },
  spec: {
    rules: [
      {
        http: {
          paths: [
            { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } },
          ],
        },
      },
    ],
  },
})

/** An application with a Pod on every node, behind a ClusterIP Service and an Ingress each for HTTP and HTTPS. */
export const backend: readonly object[] = [
  {
    ...webServers,
    spec: {
      ...webServers.spec,
      template: {
        ...template,
        spec: {
          ...template.spec,
          tolerations: [{ key: 'dedicated', operator: 'Exists' }],
          containers: template.spec.containers.map(container => ({
            ...container,
            command: ['node', '-e', server],
          })),
        },
      },
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  },
  ingress('http', {}),
  ingress('https', { 'traefik.ingress.kubernetes.io/router.tls': 'true' }),
]
