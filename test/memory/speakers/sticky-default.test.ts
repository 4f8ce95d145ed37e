import { arp, type CreateSpeakerOptions, defineAnnouncer } from '@carillon/speaker'
import { expect, it } from 'vitest'
import { controllers } from '../../support/memory/controllers.ts'
import { copyOfPackage } from '../../support/memory/package-copy.ts'

const web = { key: 'web', address: '10.9.1.1', preferredNodes: ['a', 'b'] }
const definition = { name: 'provider', claim: () => {} }
const provider = defineAnnouncer(definition)

/** The state of the VIP after its preferred node has restarted. */
async function stateAfterRestart(options: CreateSpeakerOptions): Promise<readonly string[]> {
  const { site, states } = await controllers([web], () => options)
  expect(states('web')).toEqual(['Announced a'])
  site.crash('a')
  await site.run(5000)
  await site.during(1000, site.start('a'))
  await site.run(60_000)
  return states('web')
}

it.each<[string, string, CreateSpeakerOptions]>([
  ['b', 'a custom announcer', { announcers: [provider] }],
  ['b', 'a custom announcer and ARP', { announcers: [arp(), provider] }],
  ['b', 'spread: false', { announcers: [provider], spread: false }],
  ['a', 'sticky: false', { announcers: [provider], sticky: false }],
  ['a', 'spread: true', { announcers: [provider], spread: true }],
  ['a', 'ARP alone', { announcers: [arp()] }],
  ['a', "speakers: 'each'", { announcers: [arp(), defineAnnouncer({ ...definition, speakers: 'each' })] }],
])('node %s owns the VIP after a restart of the preferred node, with %s', async (owner, _, options) => {
  expect(await stateAfterRestart(options)).toEqual([`Announced ${owner}`])
})

it('an announcer from another copy of the engine makes a speaker sticky', async () => {
  const copy = await copyOfPackage<typeof import('@carillon/core')>('core')
  expect(copy.defineAnnouncer).not.toBe(defineAnnouncer)
  expect(await stateAfterRestart({ announcers: [copy.defineAnnouncer(definition)] })).toEqual(['Announced b'])
})

it('agrees with peers that set sticky, without a warning', async () => {
  const { site, log } = await controllers([web], name => ({
    announcers: [provider],
    ...(name === 'a' && { sticky: true }),
  }))
  await site.run(600_000)
  expect(JSON.stringify(log.lines)).not.toContain('has no effect')
})

it('has one owner beside a peer that preempts, and names no option that the program has not set', async () => {
  const { site, log, speaker, states } = await controllers([web], name => ({
    announcers: [provider],
    ...(name === 'a' && { sticky: false }),
  }))
  await site.run(600_000)
  expect(states('web')).toEqual(['Announced a'])
  const texts = JSON.stringify([log.lines, speaker('b').status().problems])
  expect(texts).toContain("defineAnnouncer's default of no preemption has no effect: the speakers of a")
  expect(texts).not.toContain('sticky')
})
