import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import type { TunnelPeer } from '@carillon/sockets'
import { beforeEach, describe, expect, it } from 'vitest'
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts'
import { nodes, planned, served } from '../test-support/planned.ts'
import { DirectReturn } from './direct-return.ts'
import { actionOf, noDirectRules } from './rules/syntax.ts'
import { marksOf } from './tunnels.ts'

const pods = { '10.244.0.5': 'a', '10.244.1.5': 'b', '10.244.2.5': 'c' }
const asks = { 'carillon.io/direct-return': 'true' }
const currentTable = 'table netdev carillon-direct {\n\tchain route {\n\t}\n}\n'

describe('DirectReturn', () => {
  let loads: string[]
  let left: string
  let speakers: Map<string, boolean>
  let clock: FakeClock
  let own: string
  let opened: string[]

  beforeEach(() => {
    loads = []
    own = '192.168.1.1'
    opened = []
    left = ''
    speakers = new Map(nodes.map(name => [name, true]))
    clock = new FakeClock()
  })

  const start = (
    objects: readonly object[],
    which: 'annotated' | 'all' = 'annotated',
    keeper?: Pick<KernelReconciler, 'add'>,
  ) => {
    let { snapshot, plan } = planned(objects)
    const direct = new DirectReturn({
      node: 'a',
      snapshot: () => snapshot,
      nodes: () => new Map([...nodes.map((name, i) => [name, `192.168.1.${i + 1}`] as const), ['a', own]]),
      clock,
      log: silentLogger,
      which,
      speakers: () => speakers,
      links: { current: () => [], async [Symbol.asyncDispose]() {} },
      openTunnel: async ({ address }) => {
        opened.push(address)
        return { async set(_: readonly TunnelPeer[]) {}, async [Symbol.asyncDispose]() {} }
      },
      ...(keeper && { keeper }),
      load: async input => {
        if (input.startsWith('list')) return left
        loads.push(input)
        return ''
      },
    })
    const change = (next: readonly object[]): void => {
      snapshot = planned(next).snapshot
    }
    return { direct, plan, change }
  }
  /** The other nodes in the bucket table that was loaded last. */
  const others = (): readonly string[] => {
    const table =
      loads
        .join('')
        .match(/^add element netdev carillon-direct buckets-.*/gm)
        ?.at(-1) ?? ''
    const marks = marksOf(nodes)
    return nodes.filter(name => table.includes(` : ${actionOf('chosen', marks.get(name))},`))
  }

  it('sends clients to the Pods on all DSR nodes', async () => {
    const { direct, plan } = start(served('web', pods, asks))
    await direct.update(plan)
    expect(others()).toEqual(['b', 'c'])
    expect(direct.status()).toEqual([{ service: 'default/web' }])
    speakers.set('c', false)
    await direct.update()
    expect(others()).toEqual(['b'])
  })

  it('leaves Services to kube-proxy if they do not opt in or have no Pod on a DSR node', async () => {
    speakers.set('b', false)
    const { direct, plan } = start([...served('web', { '10.244.1.5': 'b' }, asks), ...served('wiki', pods)])
    await direct.update(plan)
    expect(loads.join('')).not.toMatch(/goto buckets-| vip-.* dnat |192\.168\.1\.241/)
    // Only new connections go to kube-proxy.
    expect(loads.join('')).toMatch(new RegExp(` vip-.* != syn .* set ${actionOf('end')} goto route`))
    expect(direct.status()).toMatchObject([{ service: 'default/web', because: expect.any(String) }])
  })

  it('names an endpoint outside the cluster as an expected reason', async () => {
    const objects = JSON.stringify(served('web', pods, asks), (key, value) =>
      key === 'nodeName' ? undefined : value,
    )
    const { direct, plan } = start(JSON.parse(objects))
    await direct.update(plan)
    expect(direct.status()).toMatchObject([
      { because: expect.stringContaining('outside the cluster'), expected: true },
    ])
  })

  it('keeps the rules of an earlier process from resetting before it joins', async () => {
    left = `${currentTable}table ip carillon-direct {\n\tchain send-reset {\n\t}\n}\n`
    const { direct, plan } = start(served('web', pods, asks))
    await direct.prepare(plan)
    expect(loads).toEqual([
      expect.stringMatching(/^flush chain .* send-reset\nadd rule .* send-reset drop\n$/),
    ])
    await direct.update(plan)
    expect(loads.at(-1)).toMatch(/send-reset .* reject with tcp reset/)
  })

  it('serves all Services except those that opt out in the mode all', async () => {
    const refuses = { 'carillon.io/direct-return': 'false' }
    const { direct, plan } = start([...served('web', pods), ...served('wiki', pods, refuses)], 'all')
    await direct.update(plan)
    expect(direct.status()).toEqual([{ service: 'default/web' }])
  })

  it('keeps using a node whose speaker restarts if no other node has a Pod', async () => {
    const { direct, plan } = start(served('web', { '10.244.1.5': 'b' }, asks))
    await direct.update(plan)
    speakers.delete('b')
    await direct.update()
    expect(others()).toEqual(['b'])
  })

  it('recreates the tunnels when the node address changes', async () => {
    const { direct, plan } = start(served('web', pods, asks))
    await direct.update(plan)
    own = '192.168.1.9'
    await direct.update()
    expect(opened).toEqual([...Array(3).fill('192.168.1.1'), ...Array(3).fill('192.168.1.9')])
    expect(others()).toEqual(['b', 'c'])
  })

  it('reports that no client completes a handshake', async () => {
    let look = async (): Promise<number> => 0
    const { direct, plan } = start(served('web', pods, asks), 'annotated', {
      add(part) {
        look = part.look
        return { [Symbol.dispose]() {} }
      },
    })
    await direct.update(plan)
    const counted = async (opened: number, heard: number): Promise<string | undefined> => {
      const rules = Object.entries({ opened, heard }).map(
        ([name, packets]) => `\t\tcounter packets ${packets} bytes 0 accept comment "${name}"\n`,
      )
      const table = (family: string, text: string): string =>
        `table ${family} carillon-direct {\n\tchain arriving {\n${text}\t}\n}\n`
      left = currentTable + table('ip', rules.join('')) + table('ip6', '')
      await look()
      return direct.status()[0]?.because
    }
    expect(await counted(9, 20)).toBeUndefined()
    expect(await counted(19, 20)).toContain('no client completed a handshake')
    expect(await counted(20, 25)).toBeUndefined()
  })

  it('writes only the rules of a Service whose Pods have changed', async () => {
    const wiki = served('wiki', pods, asks)
    const { direct, plan, change } = start([...served('web', pods, asks), ...wiki])
    await direct.update(plan)
    loads = []
    await direct.update()
    expect(loads).toEqual([])
    change([...served('web', { ...pods, '10.244.0.6': 'a' }, asks), ...wiki])
    await direct.update()
    expect(loads).toHaveLength(1)
    expect(loads[0]).toContain('10.244.0.6')
    expect(loads[0]).not.toMatch(/192\.168\.1\.241|(flush|delete) table/)
  })

  it('writes the detours of Services with the same placement once, and deletes them with their last user', async () => {
    const names = ['web', 'wiki', 'mail']
    const placed = (endpoints: typeof pods | { '10.244.1.5': string }): readonly object[] =>
      names.flatMap(name => served(name, endpoints, asks))
    const { direct, plan, change } = start(placed(pods))
    await direct.update(plan)
    const slots = (): readonly string[] =>
      [...loads.join('').matchAll(/ offset (\d+) /g)].map(([, at = '']) => at)
    const [before] = slots()
    loads = []
    // This node keeps the claims on the buckets of its removed Pod.
    change(placed({ '10.244.1.5': 'b' }))
    await direct.update()
    expect(loads.join('').match(/^add element \S+ \S+ next-hop /gm)).toHaveLength(1)
    expect(slots()).toEqual(Array(2 * names.length).fill(slots()[0]))
    expect(slots()[0]).not.toBe(before)
    expect(loads.join('')).toContain(`delete element netdev carillon-direct unscanned { ${before} }`)
  })

  it('keeps the rules of an earlier process until the first plan, and reuses its bucket tables', async () => {
    const earlier = start(served('web', pods, asks))
    await earlier.direct.update(earlier.plan)
    const chains = [...loads.join('').matchAll(/^add chain netdev carillon-direct (\S+)/gm)]
    left = `table netdev carillon-direct {\n${chains.map(([, name]) => `\tchain ${name} {\n\t}\n`).join('')}}\n`
    loads = []
    const { direct, plan } = start(served('web', pods, asks))
    await direct.prepare(plan)
    await direct.update()
    expect(loads).toEqual([])
    await direct.update(plan)
    expect(loads.join('')).toContain('goto buckets-')
    expect(loads.join('')).not.toMatch(/add element \S+ \S+ buckets-|delete table netdev carillon-direct\n/)
  })

  it('replaces the tables of an older version in one transaction', async () => {
    left = 'table ip carillon-direct {\n\tchain unknown {\n\t}\n}\n'
    const { direct, plan } = start(served('web', pods, asks))
    await direct.prepare(plan)
    expect(loads.at(-1)).toContain(noDirectRules)
    expect(loads.at(-1)).toMatch(/^add rule ip carillon-direct flood dup to /m)
  })

  it('removes the rules of an earlier process if no Service needs them', async () => {
    left = currentTable
    const { direct, plan } = start(served('web', pods))
    await direct.update(plan)
    expect(loads).toEqual([noDirectRules])
  })
})
