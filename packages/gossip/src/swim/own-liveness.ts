import type { Clock } from '@carillon/runtime'
import { nodeStates } from '../wire/index.ts'
import { isLive, type MemberRecord } from './member-record.ts'
import type { PushPull } from './push-pull.ts'
import type { Swim } from './swim.ts'

/**
 * Result of a liveness check. `confirmed`: the peers consider this node alive. `refuted`: a peer did not, or
 * had an outdated record, which this node is correcting. `unanswered`: no peer responded.
 */
export type LivenessCheck = 'confirmed' | 'refuted' | 'unanswered'

/** How peers are queried: `size` at a time, and `count` in total. The next wave starts if no peer has responded. */
interface Waves {
  readonly size: number
  readonly count: number
  readonly intervalMs: number
}

const smallTableWaves: Waves = { size: 3, count: 12, intervalMs: 100 }
/** An exchange of large tables is expensive, and many members may need one at the same time. */
const largeTableWaves: Waves = { size: 1, count: 4, intervalMs: 300 }
const maxSmallTable = 16
/** Timeout of each request, in milliseconds. */
export const checkTimeoutMs = 1000
/** Time to wait for more responses after the first, in milliseconds. */
const stragglersMs = 60

/**
 * Checks by push/pull whether a few peers consider this node alive. Calls `declaredDead` as soon as a peer
 * has it as neither alive nor suspect.
 */
export async function checkOwnLiveness(
  swim: Swim,
  pushPull: PushPull,
  clock: Clock,
  declaredDead: () => void,
  isIsolated: boolean,
): Promise<LivenessCheck> {
  const { name: me, members, options } = swim
  const waves = members.size > maxSmallTable ? largeTableWaves : smallTableWaves
  const sample = (eligible: (record: MemberRecord) => boolean): readonly MemberRecord[] =>
    members.sample(waves.count, options.random, record => record.name !== me && eligible(record))
  // A frozen member would delay the result, so dead members are queried only if they may be the only reachable peers.
  const live = sample(isLive)
  const dead = isIsolated || live.length === 0 ? sample(record => record.liveness === 'dead') : []
  const peers = [...live, ...dead].slice(0, waves.count)
  if (peers.length === 0 || swim.isLastMember) return 'confirmed'
  const query = async (peer: MemberRecord): Promise<'confirmed' | 'refuted' | undefined> => {
    const response = await pushPull.fetch(
      peer,
      false,
      Math.min(options.settings.tcpTimeoutMs, checkTimeoutMs),
    )
    if (!response) return undefined
    const before = swim.own.record.incarnation
    pushPull.merge(response, peer)
    // An observer only needs to know that it can reach a peer.
    if (!swim.own.isParticipating) return 'confirmed'
    const ownEntry = response.nodes.find(node => node.name === me)
    // The peer has declared this node dead and already reaped it.
    if (!ownEntry) swim.own.wasReaped()
    if (ownEntry?.state !== nodeStates.alive && ownEntry?.state !== nodeStates.suspect) declaredDead()
    if (ownEntry?.state !== nodeStates.alive || ownEntry.incarnation !== before) return 'refuted'
    swim.own.wasConfirmed(before)
    return 'confirmed'
  }
  // Gossip takes a while, so only the peer that has just received this node's record can confirm it.
  const queryTwice = async (peer: MemberRecord): ReturnType<typeof query> => {
    const result = await query(peer)
    return result === 'refuted' ? ((await query(peer)) ?? result) : result
  }
  const responses = await inWaves(clock, peers, waves, queryTwice)
  if (responses.length === 0) return 'unanswered'
  return responses.every(response => response === 'confirmed') ? 'confirmed' : 'refuted'
}

/**
 * Queries peers in waves until a peer responds. Resolves when no request is pending, or `stragglersMs` after
 * the first response.
 */
function inWaves<Peer, Result>(
  clock: Clock,
  peers: readonly Peer[],
  wave: Waves,
  query: (peer: Peer) => Promise<Result | undefined>,
): Promise<readonly Result[]> {
  return new Promise(resolve => {
    const responses: Result[] = []
    const waiting = [...peers]
    let pending = 0
    let cancel = (): void => {}
    const finish = (): void => {
      cancel()
      waiting.length = 0
      resolve(responses)
    }
    const onResponse = (response: Result | undefined): void => {
      pending--
      if (response !== undefined) responses.push(response)
      if (pending === 0 && (responses.length > 0 || waiting.length === 0)) finish()
      else if (response !== undefined && responses.length === 1) {
        cancel()
        cancel = clock.after(stragglersMs, finish)
      }
    }
    const nextWave = (): void => {
      for (const peer of waiting.splice(0, wave.size)) {
        pending++
        void query(peer).then(onResponse)
      }
      if (waiting.length > 0) cancel = clock.after(wave.intervalMs, nextWave)
    }
    nextWave()
  })
}
