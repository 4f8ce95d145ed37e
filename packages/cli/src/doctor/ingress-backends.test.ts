import type { Client, ResourceType } from '@carillon/kubernetes'
import { expect, it } from 'vitest'
import { checkIngressBackends } from './ingress-backends.ts'
import { readIngressFacts } from './probe/ingress-backends.ts'

const metadata = (name: string): object => ({
  namespace: 'shop',
  name,
  labels: { 'kubernetes.io/service-name': name },
})

/** Services with their spec and the UIDs of their Pods. The Ingress routes to all of them. */
const backends: readonly (readonly [string, object, readonly string[]])[] = [
  ['front', { type: 'LoadBalancer' }, ['f1', 'f2']],
  ['same-pods', {}, ['f1']],
  ['back', {}, ['f1', 'b1']],
  ['classed', { type: 'LoadBalancer', loadBalancerClass: 'other' }, ['c1']],
  ['manual', { selector: undefined }, ['m1']],
  ['peers', { publishNotReadyAddresses: true }, ['p1']],
]

/** The findings for running controllers with these arguments. */
async function findings(
  ...controllers: readonly (readonly string[])[]
): Promise<ReturnType<typeof checkIngressBackends>> {
  const paths = backends.map(([name]) => ({ backend: { service: { name } } }))
  const spec = { defaultBackend: { service: { name: 'back' } }, rules: [{}, { http: { paths } }] }
  const objects: Readonly<Record<string, readonly object[]>> = {
    pods: controllers.map(args => ({
      metadata: {},
      spec: { containers: [{ args }] },
      status: { phase: 'Running' },
    })),
    ingresses: [{ metadata: metadata('web'), spec }],
    services: backends.map(([name, spec]) => ({
      metadata: metadata(name),
      spec: { type: 'ClusterIP', selector: { app: name }, ...spec },
    })),
    endpointslices: backends.map(([name, , pods]) => ({
      metadata: metadata(name),
      endpoints: pods.map(uid => ({ targetRef: { uid } })),
    })),
  }
  const client = { listAll: async ({ plural }: ResourceType) => ({ items: objects[plural] }) }
  return checkIngressBackends(await readIngressFacts(client as unknown as Client, 'metallb-system'))
}

it('names the Ingress, the Services whose Pods are outside the default scope, and the value to set', async () => {
  expect(await findings(['controller'])).toEqual([
    {
      check: 'podFailover',
      subject: 'Ingress shop/web',
      result: 'warning',
      message: expect.stringContaining('does not cover Service shop/back, Service shop/classed:'),
      advice: expect.stringContaining('controller.podFailover=all'),
    },
  ])
})

it("follows the controller's load balancer class", async () => {
  const [finding] = await findings(['--lb-class=other,'])
  expect(finding?.message).toContain('does not cover Service shop/back:')
})

it('reports nothing with the scope "all"', async () => {
  expect(await findings(['--pod-failover=all'], ['--pod-failover=none', '--pod-failover', 'all'])).toEqual([])
})

it.each([
  [[], 'no running Pod has the label'],
  [[['--pod-failover=all'], []], 'different scopes: all, load-balancers'],
  [[['--pod-failover=none']], '--pod-failover=none'],
])('is skipped for controllers with the arguments %j', async (controllers, reason) => {
  expect(await findings(...controllers)).toMatchObject([
    { result: 'skipped', message: expect.stringContaining(reason) },
  ])
})
