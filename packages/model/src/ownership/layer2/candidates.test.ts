import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ad, assigned, config, four, inputs, node, service, slice } from '../../test-support/plan-fixtures.ts'
import type { NodeConditions } from '../node-conditions.ts'
import type { PlanInputs } from '../plan-inputs.ts'
import { Planner, plan } from '../planner.ts'

const unable = (...duties: readonly ('ipv4' | 'ipv6')[]): NodeConditions => ({
  unable: Object.fromEntries(duties.map(duty => [duty, 'no CAP_NET_RAW'])),
  without: {},
})
const lacking = (name: string): NodeConditions => ({ unable: {}, without: { ipv4: new Set([name]) } })
const saying = (said: Readonly<Record<string, NodeConditions>>): Pick<PlanInputs, 'inabilities'> => ({
  inabilities: new Map(Object.entries(said)),
})
const holders = (of: PlanInputs): Record<string, string | undefined> =>
  Object.fromEntries([...plan(of).addresses.values()].map(({ address, node }) => [address, node]))

// The failover order for 192.168.1.240 is a, d, c, b.
describe('layer 2 candidates', () => {
  it('exclude nodes that cannot announce the family, with a reason', () => {
    const planned = plan({ ...inputs(), ...saying({ 'node-a': unable('ipv4'), 'node-d': unable('ipv6') }) })
    const web = planned.services.get('default/web')
    expect(web?.owner).toBe('node-d')
    expect(web?.succession()).toEqual(['node-d', 'node-c', 'node-b'])
    expect(web?.verdict('node-a')).toEqual({ speak: false, because: 'cannotAnnounce' })
  })

  it('exclude nodes that lack all of their configured interfaces', () => {
    const on = (...interfaces: string[]) => config({ first: [ad({ interfaces })] })
    const said = saying({ 'node-a': lacking('eth1') })
    expect(holders({ ...inputs({ config: on('eth1') }), ...said })).toEqual({ '192.168.1.240': 'node-d' })
    expect(holders({ ...inputs({ config: on('eth1', 'eth2') }), ...said })).toEqual({
      '192.168.1.240': 'node-a',
    })
    expect(holders({ ...inputs({ config: on() }), ...said })).toEqual({ '192.168.1.240': 'node-a' })
  })

  it('split a dual-stack pair only if no node can announce both families', () => {
    const pair = inputs({ assigned: { 'default/web': assigned('192.168.1.240', 'fd00::240') } })
    expect(holders(pair)).toEqual({ '192.168.1.240': 'node-a', 'fd00::240': 'node-a' })
    expect(holders({ ...pair, ...saying({ 'node-a': unable('ipv6') }) })).toEqual({
      '192.168.1.240': 'node-a',
      'fd00::240': 'node-d',
    })
  })

  it('rank a rejoining node last', () => {
    const back = { ...unable(), last: true as const }
    const planned = plan({ ...inputs(), ...saying({ 'node-a': back }) })
    expect(planned.services.get('default/web')?.succession()).toEqual([
      'node-d',
      'node-c',
      'node-b',
      'node-a',
    ])
    const alone = inputs({ alive: ['node-a'] })
    expect(holders({ ...alone, ...saying({ 'node-a': back }) })).toEqual({ '192.168.1.240': 'node-a' })
  })

  it('include a node in hold-down only as a last resort', () => {
    const one = { services: [service('web', { local: true })], held: ['node-a'] }
    expect(holders(inputs({ ...one, slices: [slice('web', ['node-a', 'node-b'])] }))).toEqual({
      '192.168.1.240': 'node-b',
    })
    const planned = plan(inputs({ ...one, slices: [slice('web', ['node-a'])] })).services.get('default/web')
    expect(planned?.owner).toBe('node-a')
    expect(planned?.verdict('node-a')).toEqual({ speak: true })
  })

  it('leave an address without an owner if no node can announce it', () => {
    const said = saying(Object.fromEntries(four.map(name => [name, unable('ipv4')])))
    expect(holders({ ...inputs(), ...said })).toEqual({ '192.168.1.240': undefined })
  })
})

describe('Local Services that share an address', () => {
  const shared = (
    tcp: readonly string[],
    udp: readonly string[],
    more: Partial<PlanInputs> = {},
  ): PlanInputs => ({
    ...inputs({
      services: [service('tcp', { local: true }), service('udp', { local: true })],
      slices: [slice('tcp', tcp), slice('udp', udp)],
      assigned: { 'default/tcp': assigned('192.168.1.240'), 'default/udp': assigned('192.168.1.240') },
    }),
    ...more,
  })

  it('prefer a node with endpoints for all of them', () => {
    expect(holders(shared(['node-a', 'node-b'], ['node-b', 'node-c']))).toEqual({ '192.168.1.240': 'node-b' })
    expect(holders(shared(['node-a'], ['node-c']))).toEqual({ '192.168.1.240': 'node-a' })
    const lost = { alive: new Set(['node-a', 'node-c']) }
    expect(holders(shared(['node-a', 'node-b'], ['node-b', 'node-c'], lost))).toEqual({
      '192.168.1.240': 'node-a',
    })
  })

  it("use MetalLB's election in compatibility mode", () => {
    expect(holders(shared(['node-a', 'node-b'], ['node-b', 'node-c'], { simple: true }))).toEqual({
      '192.168.1.240': 'node-a',
    })
  })

  it("react to each other's endpoint changes", () => {
    const planner = new Planner()
    const of = (...args: Parameters<typeof shared>) =>
      planner.update(shared(...args)).addresses.get('192.168.1.240')?.node
    expect(of(['node-a', 'node-b'], ['node-a', 'node-b'])).toBe('node-a')
    expect(of(['node-a', 'node-b'], ['node-b'])).toBe('node-b')
    expect(of(['node-a'], ['node-b'])).toBe('node-a')
    expect(of(['node-a', 'node-b'], ['node-a'])).toBe('node-a')
  })
})

describe('nodes with divergent election configs', () => {
  it('compare their winners again when a score drops', () => {
    const nodes = (zone: string) => [node('node-a', { zone }), node('node-b', { zone: 'b' })]
    const preferring = (weight: number, text: string) =>
      inputs({ nodes: nodes('a'), config: config({ first: [ad({ prefer: [[weight, text]] })] }) })
    const others = new Planner()
    others.update({ ...preferring(5, 'zone=b'), apart: new Set(['node-a']) })
    const own = preferring(10, 'zone=a')
    const seen = { ...own, apart: new Set(['node-b']), rivals: others.winners() }
    const planner = new Planner()
    const ownerOf = (zone: string) =>
      planner
        .update({ ...seen, snapshot: { ...own.snapshot, nodes: nodes(zone) } })
        .addresses.get('192.168.1.240')?.node
    expect(ownerOf('a')).toBe('node-a')
    expect(ownerOf('c')).toBe('node-b')
    expect(ownerOf('a')).toBe('node-a')
  })

  const weights = fc.array(fc.constantFrom('zone=a', 'zone=b', 'zone=c'), { maxLength: 2 })

  it('agree on one owner per address, which knows the address', () => {
    fc.assert(
      fc.property(
        fc.array(fc.record({ zone: fc.constantFrom('a', 'b', 'c'), old: fc.boolean() }), {
          minLength: 1,
          maxLength: 6,
        }),
        fc.tuple(weights, weights),
        fc.array(fc.constantFrom('old', 'new', 'both'), { minLength: 1, maxLength: 8 }),
        (members, preferred, knownTo) => {
          const nodes = members.map(({ zone }, i) => node(`node-${i}`, { zone }))
          const names = (old: boolean) => members.flatMap((one, i) => (one.old === old ? [`node-${i}`] : []))
          const addressesOf = (old: boolean) =>
            knownTo.flatMap((who, i) => (who === 'both' || (who === 'old') === old ? [i] : []))
          const view = (old: boolean): PlanInputs =>
            inputs({
              nodes,
              alive: nodes.map(({ metadata }) => metadata.name),
              standalone: true,
              slices: [],
              config: config({ first: [ad({ prefer: preferred[old ? 0 : 1].map(text => [10, text]) })] }),
              services: addressesOf(old).map(i => service(`s${i}`)),
              assigned: Object.fromEntries(
                addressesOf(old).map(i => [`default/s${i}`, assigned(`192.168.1.${i + 1}`)]),
              ),
            })
          const apart = { true: new Set(names(false)), false: new Set(names(true)) }
          const bids = (old: boolean) => {
            const planner = new Planner()
            planner.update({ ...view(old), apart: apart[`${old}`] })
            return planner.winners()
          }
          const found = [true, false].map(old =>
            plan({ ...view(old), apart: apart[`${old}`], rivals: bids(!old) }),
          )
          for (const [i, who] of knownTo.entries()) {
            const address = `192.168.1.${i + 1}`
            const answering = found.flatMap((planned, side) =>
              names(side === 0).filter(name =>
                planned.advertisementsFor(name, 'one').some(one => one.address === address),
              ),
            )
            const able = [...(who === 'new' ? [] : names(true)), ...(who === 'old' ? [] : names(false))]
            expect(answering).toHaveLength(able.length > 0 ? 1 : 0)
          }
        },
      ),
    )
  })
})
