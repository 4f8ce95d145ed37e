import { type AddressState, arp, bgp, type VirtualAddress } from '@carillon/speaker'
import { describe, expect, it } from 'vitest'
import { controllers, names, routerAddress } from '../../support/memory/controllers.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

type Fields = Partial<VirtualAddress>

const web = { key: 'web', address: '10.9.1.1', preferredNodes: ['a'] }
const other = () => ({ key: 'other', address: '10.9.1.9', healthCheck: () => true, strictHealthCheck: true })
const failing = (): boolean => false
const strict = { healthCheck: failing, strictHealthCheck: true }

/** Node a owns `web`. The nodes run BGP if the entry has that field. */
async function clusterWith(fields: Fields) {
  const peers = [{ address: routerAddress, asn: routerAs }]
  const cluster = await controllers([{ ...web, ...fields }, other()], () => ({
    announcers: fields.bgp ? [arp(), bgp({ asn: 65001, peers })] : [arp()],
  }))
  await cluster.site.run(5000)
  for (const name of names) expect(cluster.speaker(name).state('web')?.reason).toBe('Announced')

  /** What the nodes have shown since they got the edit. */
  const seen: AddressState[] = []
  /** Returns the reason of `web` right after the call. */
  function edit(name: string, edited: Fields): string | undefined {
    const speaker = cluster.speaker(name)
    speaker.on('stateChanged', state => seen.push(state))
    speaker.setAddresses([{ ...web, ...fields, ...edited }, other()], { revision: 2 })
    return speaker.state('web')?.reason
  }
  return { ...cluster, seen, edit }
}

describe.each([
  ['all nodes at once', names],
  ['the owner first', ['a']],
  ['another node first', ['b']],
])('an edit that reaches %s', (_, first) => {
  async function rollOut(before: Fields, after: Fields) {
    const { site, edit, seen, states } = await clusterWith(before)
    for (const batch of [first, names.filter(name => !first.includes(name))]) {
      for (const name of batch) expect(edit(name, after), name).toBe('Electing')
      await site.run(2000)
    }
    await site.run(4000)
    expect(seen.filter(({ key, state }) => key === 'other' && state !== 'announced')).toEqual([])
    return { seen: seen.filter(({ key }) => key === 'web'), final: states('web') }
  }

  it.each<[string, Fields, Fields]>([
    ['nodeSelector', {}, { nodeSelector: { zone: 'none' } }],
    ['nodes', {}, { nodes: [] }],
    ['a new strict check', {}, strict],
    ['strictHealthCheck', { healthCheck: failing }, strict],
    ['layer2.interfaces', {}, { layer2: { interfaces: ['missing0'] } }],
    ['nodes, with ARP and BGP', { bgp: {} }, { nodes: ['z'] }],
    ['nodeSelector, with BGP', { layer2: false, bgp: {} }, { nodeSelector: { zone: 'none' } }],
    ['a strict check, with BGP', { layer2: false, bgp: {} }, strict],
    ['bgp.peers', { layer2: false, bgp: {} }, { bgp: { peers: ['missing'] } }],
  ])('is never announced if it takes the VIP down: %s', async (_, before, after) => {
    const { seen, final } = await rollOut(before, after)
    expect(seen.filter(({ state }) => state === 'announced')).toEqual([])
    expect(final).toEqual(['NoEligibleNode undefined'])
  })

  it.each<[string, Fields, string]>([
    ['address', { address: '10.9.1.2' }, 'a'],
    ['nodes', { nodes: ['c'] }, 'c'],
    ['preferredNodes', { preferredNodes: ['c'] }, 'c'],
    ['healthCheck', { healthCheck: () => true }, 'a'],
    ['a strict check', { ...strict, healthCheck: () => true }, 'a'],
  ])('is announced only by the owner of the new version: %s', async (_, after, owner) => {
    const { seen, final } = await rollOut({}, after)
    expect(seen.filter(one => one.state === 'announced' && one.owner !== owner)).toEqual([])
    expect(final).toEqual([`Announced ${owner}`])
  })
})

it.each<Fields>([{ nodes: [] }, { nodeSelector: { zone: 'none' } }])(
  '%j is never announced by an owner that misses the edit',
  async edited => {
    const { site, edit, seen, states } = await clusterWith({})
    edit('b', edited)
    await site.run(10_000)
    expect(seen.filter(({ key, state }) => key === 'web' && state === 'announced')).toEqual([])
    expect(states('web', ['b'])).toEqual(['NoEligibleNode undefined'])
  },
)

it('an equal list with new closures changes no state', async () => {
  const { site, edit, seen } = await clusterWith({ ...strict, healthCheck: () => true, data: { id: 1 } })
  for (const name of names) expect(edit(name, { healthCheck: () => true, data: { id: 1 } })).toBe('Announced')
  await site.run(6000)
  expect(seen).toEqual([])
})

it('an edit of data alone changes no state', async () => {
  const { site, edit, seen } = await clusterWith({ data: 1 })
  for (const name of names) expect(edit(name, { data: 2 })).toBe('Announced')
  await site.run(6000)
  expect(seen).toEqual([])
})

it('an edit that is undone before the next plan ends as announced', async () => {
  const { site, edit, states } = await clusterWith({})
  edit('a', { nodes: [] })
  edit('a', {})
  await site.run(100)
  expect(states('web')).toEqual(['Announced a'])
})
