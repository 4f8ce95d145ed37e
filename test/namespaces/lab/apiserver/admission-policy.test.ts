import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { type ApiResponse, patchTypes } from '../../../support/api-server/api.ts'
import { type Cluster, startCluster } from '../../../support/api-server/cluster.ts'
import { objectsOf } from '../../../support/api-server/kustomize.ts'
import { eventually } from '../../../support/eventually.ts'

const file = fileURLToPath(
  new URL('../../../../deploy/kustomize/controller/admission-policy.yaml', import.meta.url),
)
const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies'
const bindings = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings'
const managedBy = 'endpointslice.kubernetes.io/managed-by'
const account = 'system:serviceaccount:metallb-system:carillon-controller'

let cluster: Cluster
let pod: string
let slice: string
let installed: Promise<void> | undefined
beforeAll(async () => {
  cluster = await startCluster()
})
afterAll(async () => {
  for (const path of [policies, bindings])
    for (const name of [
      'carillon-controller',
      'carillon-controller-endpoints',
      'carillon-controller-deletion',
    ])
      await cluster.api.request('DELETE', `${path}/${name}`)
  await cluster[Symbol.asyncDispose]()
})

const conditions = (status: string, ...more: readonly object[]): object => ({
  conditions: [{ type: 'Ready', status, reason: status === 'False' ? 'HostDead' : null }, ...more],
})

/** Impersonates the controller with full RBAC permissions, so that only the policies restrict it. */
const headers = { 'impersonate-user': account, 'impersonate-group': 'system:masters' }

/** Patches the Pod's status as the controller. */
const patch = (body: object, query = ''): Promise<ApiResponse> =>
  cluster.api.request('PATCH', `${pod}/status${query}`, { body, type: patchTypes.strategic, headers })

/** Patches the EndpointSlice as the controller. */
const patchSlice = (path: string, value: unknown, query = ''): Promise<ApiResponse> =>
  cluster.api.request('PATCH', `${slice}${query}`, {
    body: [{ op: 'add', path, value }],
    type: patchTypes.json,
    headers,
  })

/** Installs the policies and resolves when they apply to the test's Pod and EndpointSlice. */
async function install(): Promise<void> {
  for (const object of objectsOf(readFileSync(file, 'utf8')))
    await cluster.api.post(object.kind === 'ValidatingAdmissionPolicy' ? policies : bindings, object)
  // Policies take effect within a second. Probe with dry runs: a stored patch would make the next probe a
  // no-op, which is allowed.
  const isRefused = ({ code }: ApiResponse): boolean => code === 422
  await eventually(
    'the Pod policy to take effect',
    () => patch({ status: { phase: 'Pending' } }, '?dryRun=All'),
    isRefused,
  )
  await eventually(
    'the EndpointSlice policy to take effect',
    () => patchSlice('/metadata/labels/a', 'b', '?dryRun=All'),
    isRefused,
  )
  await eventually(
    'the deletion policy to take effect',
    () => cluster.api.request('DELETE', `${pod}?dryRun=All`, { headers }),
    isRefused,
  )
}

beforeEach(async context => {
  cluster.since(30, context)
  const namespace = await cluster.namespace()
  const spec = { containers: [{ name: 'web', image: 'web' }] }
  await cluster.api.post(`/api/v1/namespaces/${namespace}/pods`, { metadata: { name: 'web' }, spec })
  pod = `/api/v1/namespaces/${namespace}/pods/web`
  const status = { phase: 'Running', ...conditions('True', { type: 'ContainersReady', status: 'True' }) }
  await cluster.api.patch(`${pod}/status`, 'strategic', { status })
  const slices = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`
  slice = `${slices}/web`
  await cluster.api.post(slices, {
    metadata: {
      name: 'web',
      labels: { 'kubernetes.io/service-name': 'web', [managedBy]: 'endpointslice-controller.k8s.io' },
    },
    addressType: 'IPv4',
    endpoints: ['192.0.2.1', '192.0.2.2'].map(address => ({
      addresses: [address],
      conditions: { ready: true, serving: true, terminating: false },
      targetRef: { kind: 'Pod', name: 'web', uid: address },
    })),
    ports: [{ port: 80 }],
  })
  // Install once for all tests: a deleted policy stays active for a moment and would be mistaken for its
  // replacement.
  installed ??= install()
  await installed
})

it('the controller may mark a Pod unready, and may change nothing else in its status', async () => {
  const refused: readonly object[] = [
    { status: conditions('True') },
    { status: conditions('False', { type: 'ContainersReady', status: 'False' }) },
    { status: conditions('False', { type: 'Other', status: 'False' }) },
    { status: { conditions: [{ type: 'ContainersReady', $patch: 'delete' }] } },
    { status: { podIP: '192.0.2.1', podIPs: [{ ip: '192.0.2.1' }] } },
    { status: { phase: null } },
    { metadata: { labels: { app: 'web' } } },
    { metadata: { annotations: { a: 'b' } } },
  ]
  for (const body of refused) expect((await patch(body)).text).toContain('Carillon may')
  expect((await patch({ status: conditions('False') })).code).toBe(200)
  // The controller may revert its own change, but only while the containers are ready.
  const ofKubelet = (status: object): Promise<unknown> =>
    cluster.api.patch(`${pod}/status`, 'strategic', { status })
  await ofKubelet({ conditions: [{ type: 'ContainersReady', status: 'False' }] })
  expect((await patch({ status: conditions('True') })).text).toContain('Carillon may')
  await ofKubelet({ conditions: [{ type: 'ContainersReady', status: 'True' }] })
  expect((await patch({ status: conditions('True') })).code).toBe(200)
  // Other users are not restricted.
  await ofKubelet({ phase: 'Failed' })
})

it('the controller may mark an endpoint unready, and may not redirect traffic', async () => {
  const conditions = { ready: false, serving: false, terminating: false }
  const refused: readonly (readonly [path: string, value: unknown])[] = [
    ['/endpoints/0/addresses/0', '192.0.2.3'],
    ['/endpoints/0/targetRef/uid', 'other'],
    ['/endpoints/0', { addresses: ['192.0.2.3'], conditions }],
    ['/endpoints/-', { addresses: ['192.0.2.3'], conditions }],
    ['/endpoints', []],
    ['/ports/0/port', 81],
    ['/metadata/labels/kubernetes.io~1service-name', 'other'],
  ]
  for (const [path, value] of refused) expect((await patchSlice(path, value)).text).toContain('Carillon may')
  expect((await patchSlice('/endpoints/0/conditions', conditions)).code).toBe(200)
  expect((await patchSlice('/endpoints/0/conditions/ready', true)).text).toContain('Carillon may')
})

it('the controller may not change the cluster DNS, or a slice that another program manages', async () => {
  const unready = async () => (await patchSlice('/endpoints/0/conditions/ready', false)).text
  const { endpoints, addressType, metadata } = await cluster.api.get(slice)
  await cluster.api.patch(slice, 'merge', { metadata: { labels: { [managedBy]: null } } })
  expect(await unready()).toContain('Services with a selector')
  const slices = '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices'
  await cluster.api.post(slices, {
    endpoints,
    addressType,
    metadata: { name: 'dns', labels: { ...metadata.labels, 'k8s-app': 'kube-dns' } },
  })
  slice = `${slices}/dns`
  expect(await unready()).toContain('cluster DNS')
  await cluster.api.request('DELETE', slice)
})

it('the controller may delete only controller Pods', async () => {
  const spec = { serviceAccountName: 'carillon-controller', containers: [{ name: 'own', image: 'carillon' }] }
  await cluster.api.post(pod.replace(/\/web$/, ''), { metadata: { name: 'web-controller' }, spec })
  expect((await cluster.api.request('DELETE', pod, { headers })).text).toContain('Carillon may')
  expect((await cluster.api.request('DELETE', `${pod}-controller`, { headers })).code).toBe(200)
})
