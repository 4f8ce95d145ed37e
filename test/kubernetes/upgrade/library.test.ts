import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as testing from '@carillon/core/testing'
import type { PlanRecord } from '@carillon/core/unstable'
import { createSpeaker, type VipSpeaker } from '@carillon/speaker'
import { expect, it, onTestFinished } from 'vitest'
// @ts-expect-error: plain JavaScript, which the benchmarks also run
import { listOf, startCluster } from '../../support/memory/listing-cluster.mjs'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

const ownersOn = (speaker: VipSpeaker, list: readonly { key: string }[]) =>
  list.map(({ key }) => speaker.state(key)?.owner)

it.each(['plain', 'preferred', 'selector', 'dual'])(
  'embedded speakers of the previous release and of this version agree on the hash and the owners of a %s list',
  { timeout: 20 * 60_000 },
  async shape => {
    const released = await import(
      pathToFileURL(join(await buildRelease(previousRelease.commit), '../../../speaker/dist/index.js')).href
    )
    const versionOf = (node: number) => ({
      ...testing,
      createSpeaker: node % 2 ? createSpeaker : released.createSpeaker,
    })
    const { clock, speakers } = (await startCluster(versionOf, 4)) as {
      clock: testing.FakeClock
      speakers: VipSpeaker[]
    }
    let divergent: readonly string[] = []
    const record = (message: unknown): void => {
      divergent = [...((message as PlanRecord).inputs.apart ?? [])]
    }
    subscribe('carillon:plan', record)
    onTestFinished(() => void unsubscribe('carillon:plan', record))
    const expectOneOwnerEach = (list: readonly { key: string }[]): void => {
      const holders = list.map(({ key }) =>
        speakers.filter(({ held }) => held.some(event => event.key === key)),
      )
      expect(holders.map(({ length }) => length)).toEqual(list.map(() => 1))
    }

    const first = listOf(60, shape)
    for (const speaker of speakers) speaker.setAddresses(first, { revision: 1 })
    await clock.run(8000)
    expect(divergent).toEqual([])
    expectOneOwnerEach(first)

    // One node of each version gets the next list, which drops ten entries and has a second policy.
    const second = [
      ...listOf(80, shape).slice(10),
      { key: 'other', address: '10.99.0.1', layer2: { interfaces: ['eth0'] } },
    ]
    for (const speaker of speakers.slice(0, 2)) speaker.setAddresses(second, { revision: 2 })
    await clock.run(8000)
    expect(divergent).not.toEqual([])
    expectOneOwnerEach(second)

    for (const speaker of speakers) speaker.setAddresses(second, { revision: 2 })
    await clock.run(8000)
    expect(divergent).toEqual([])
    expectOneOwnerEach(second)
    for (const speaker of speakers) {
      expect(ownersOn(speaker, second)).toEqual(ownersOn(speakers[0] as VipSpeaker, second))
      expect(new Set(second.map(({ key }) => speaker.state(key)?.state))).toEqual(new Set(['announced']))
    }
  },
)
