import { collect, type PlanDocument, parseResource, type Snapshot } from '@carillon/model'
import { withWrittenAutoAssign } from '@carillon/model/unstable'
import { describe, expect, it } from 'vitest'
import { Printer } from '../terminal.ts'
import { planOf } from './plan.ts'
import { missingKinds, showPlan } from './plan-table.ts'

type Options = Partial<Parameters<typeof planOf>[1]>

const pool = {
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name: 'lan' },
  spec: { addresses: ['203.0.113.0/28', '2001:db8::/124'] },
}

const node = (name: string): object => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })

const service = (ips: readonly string[], spec: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  status: { loadBalancer: { ingress: ips.map(ip => ({ ip })) } },
})

const snapshotOf = (objects: readonly object[]): Snapshot =>
  collect(
    objects
      .flatMap(object => parseResource(object)?.resource ?? [])
      .map(resource => (resource.kind === 'IPAddressPool' ? withWrittenAutoAssign(resource) : resource)),
    [],
  )

const plan = (objects: readonly object[], options: Options = {}): PlanDocument =>
  planOf(snapshotOf(objects), { standalone: true, ignoreExcludeLb: false, ...options })

describe('addresses that a Service would lose', () => {
  const lost = (objects: readonly object[], options?: Options): unknown => plan(objects, options).lost?.[0]

  it('are reported together with the new addresses', () => {
    const document = plan([pool, service(['192.0.2.10'])])
    const [gained] = document.services[0]?.addresses ?? []
    const message = expect.stringMatching(
      new RegExp(`^default/web loses 192\\.0\\.2\\.10, .* gets ${gained}$`),
    )
    expect(document.lost).toEqual([{ service: 'default/web', addresses: ['192.0.2.10'], message }])

    const out: string[] = []
    const lacks = { pools: false, nodes: false, peers: false }
    showPlan(document, new Printer({ print: text => out.push(text), warn() {}, colour: false }), lacks)
    expect(out.join('\n')).toContain(`${gained} (loses 192.0.2.10)`)
    expect(out.join('\n').split('\n')).toContainEqual(message)
  })

  it('can be of only one family of a dual-stack Service', () => {
    const both = { ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv4', 'IPv6'] }
    expect(lost([pool, service(['192.0.2.10', '2001:DB8::3'], both)])).toMatchObject({
      addresses: expect.arrayContaining(['192.0.2.10']),
    })
  })

  it('can be lost without a replacement', () => {
    expect(lost([service(['192.0.2.10'])])).toMatchObject({
      message: expect.stringMatching(/ gets no other address$/),
    })
    expect(lost([pool, service(['203.0.113.1'], { type: 'ClusterIP' })])).toMatchObject({
      addresses: ['203.0.113.1'],
    })
  })

  it('are not reported if the Service keeps its IP, has none, or has another class', () => {
    expect(lost([pool, service(['203.0.113.3'])])).toBeUndefined()
    expect(lost([pool, service(['2001:DB8:0::3'], { ipFamilies: ['IPv6'] })])).toBeUndefined()
    expect(lost([pool, service([])])).toBeUndefined()
    expect(lost([pool, service(['192.0.2.10'])], { lbClass: 'example.com/lb' })).toBeUndefined()
  })
})

describe('manifests without Nodes and EndpointSlices', () => {
  const ad = { apiVersion: 'metallb.io/v1beta1', kind: 'L2Advertisement', metadata: { name: 'all' } }
  const shown = (alive?: readonly string[], ...more: readonly object[]): string => {
    const web = (name: string): object => ({
      ...service([], { clusterIPs: ['10.96.0.1'] }),
      metadata: { name },
    })
    const snapshot = snapshotOf([pool, ad, web('web'), web('api'), ...more])
    const choices = { standalone: false, ignoreExcludeLb: false, ...(alive && { alive }) }
    const out: string[] = []
    const terminal = new Printer({ print: text => out.push(text), warn() {}, colour: false })
    showPlan(planOf(snapshot, choices), terminal, missingKinds(snapshot, choices))
    return out.join('\n')
  }

  it('show the addresses, with one note that the owners are unknown', () => {
    const text = shown()
    expect(text).toMatch(/^default\/api +assigned +203\.0\.113\.0 +lan +-$/m)
    expect(text.match(/the manifests have no Node/g)).toHaveLength(1)
  })

  it('show the owners once nodes are given by --alive or as Node objects', () => {
    expect(shown(['node-a'])).toMatch(/^default\/api +assigned +203\.0\.113\.0 +lan +node-a$/m)
    expect(shown(['node-a', 'node-x'], node('node-a'))).not.toMatch(/node-x|no Node/)
  })
})
