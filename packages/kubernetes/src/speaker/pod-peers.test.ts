import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { PodPeers, type PodPeersOptions } from './pod-peers.ts'

const podsOf = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, i) => ({
    status: { podIP: `10.0.${i >> 8}.${i & 255}`, phase: 'Running' },
  }))

/** Runs for some minutes. Returns the minutes of the polls, and what was reported. */
async function run(minutes: number, pods: number, options: Partial<PodPeersOptions> = {}) {
  const peer = new ScriptedPeer()
  const clock = new FakeClock()
  const found: (readonly string[])[] = []
  const client = new Client({ transport: peer, clock })
  const peers = new PodPeers(
    { client, namespace: 'n', labels: 'app=x', clock, random: () => 0, log: silentLogger, ...options },
    addresses => found.push(addresses),
  )
  const polls: number[] = []
  const answer = async (): Promise<void> => {
    polls.push(clock.now() / 60_000)
    await (await peer.next('/pods')).list('1', podsOf(pods))
  }
  const started = peers.start()
  await answer()
  await started
  for (let i = 0; i < 2 * minutes; i++) {
    await clock.advanceAsync(30_000)
    if (peer.pending.length > 0) await answer()
  }
  await peers[Symbol.asyncDispose]()
  return { polls, found }
}

describe('PodPeers', () => {
  it('polls every five minutes once all speakers are members, and reports every 30 seconds', async () => {
    const { polls, found } = await run(16, 3, { complete: () => true })
    expect(polls).toEqual([0, 5, 10, 15])
    expect(found).toHaveLength(33)
    expect(new Set(found.map(String))).toEqual(new Set(['10.0.0.0,10.0.0.1,10.0.0.2']))
  })

  it('polls sooner at the start while speakers are missing', async () => {
    expect((await run(20, 3)).polls).toEqual([0, 0.5, 1.5, 3.5, 7.5, 12.5, 17.5])
  })

  it('polls less often when there are many speakers', async () => {
    const complete = (): boolean => true
    expect((await run(61, 200, { complete })).polls).toHaveLength(13)
    expect((await run(61, 800, { complete })).polls).toEqual([0, 20, 40, 60])
  })
})
