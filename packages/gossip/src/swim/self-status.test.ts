import { FakeClock, settle } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import type { LivenessCheck } from './own-liveness.ts'
import { SelfStatus } from './self-status.ts'

const takeoverMs = 1000

/** A node that sends a heartbeat every 100 ms, and the history of its state. */
function member({ peers = true } = {}) {
  const clock = new FakeClock()
  const standings: string[] = []
  const answers: ((answer: LivenessCheck) => void)[] = []
  const status = new SelfStatus({
    clock,
    slowClock: clock,
    toleratedMs: () => 250,
    failoverMs: () => takeoverMs,
    overlapMs: () => 150,
    hasPeers: () => peers,
    check: () => new Promise(resolve => answers.push(resolve)),
    changed: now => standings.push(now),
  })
  const beat = (): void => {
    status.noteRunning()
    clock.after(100, beat)
  }
  beat()
  clock.advance(1000)
  const answer = async (what: LivenessCheck): Promise<void> => {
    await settle()
    answers.shift()?.(what)
    await settle()
  }
  return { clock, status, standings, answers, answer }
}

it('stays confirmed and runs a liveness check after a short pause', async () => {
  const { clock, status, standings, answers, answer } = member()
  clock.freeze(800)
  expect(answers).toHaveLength(1)
  expect(status.mayBeReplaced).toBe(false)
  await answer('refuted')
  clock.advance(50)
  await answer('confirmed')
  clock.advance(5000)
  expect(standings).toEqual([])
})

it('runs no check after a tolerated delay or without peers', () => {
  const { clock, answers } = member()
  clock.freeze(150)
  expect(answers).toEqual([])
  const alone = member({ peers: false })
  alone.clock.freeze(60_000)
  expect([alone.answers, alone.standings, alone.status.mayBeReplaced]).toEqual([[], [], false])
})

it('becomes paused when the check reveals that a peer declared it dead', async () => {
  const { clock, status, standings, answer } = member()
  status.declaredDead()
  expect(standings).toEqual([])
  clock.freeze(400)
  status.declaredDead()
  expect(standings).toEqual(['paused'])
  await answer('refuted')
  clock.advance(50)
  await answer('confirmed')
  expect(standings).toEqual(['paused', 'confirmed'])
})

it('becomes paused when the failover time since its last heartbeat has elapsed', () => {
  const { clock, standings } = member()
  clock.freeze(700)
  clock.advance(299)
  expect(standings).toEqual([])
  clock.advance(1)
  expect(standings).toEqual(['paused'])
})

it('restarts the failover time with each pause', async () => {
  const { clock, standings, answer } = member()
  for (let i = 0; i < 10; i++) {
    clock.freeze(600)
    clock.advance(100)
  }
  expect(standings).toEqual([])
  await answer('confirmed')
  clock.advance(5000)
  expect(standings).toEqual([])
})

it('reports mayBeReplaced after a long pause, even before the pause is detected', () => {
  const { clock, status, standings } = member()
  let before: boolean | undefined
  // Packets that arrived during the pause are read first.
  clock.after(0, () => {
    before = status.mayBeReplaced
  })
  clock.freeze(takeoverMs)
  expect(before).toBe(true)
  expect(standings).toEqual(['paused'])
  expect(status.mayBeReplaced).toBe(true)
})

it('becomes isolated if no check is answered', async () => {
  const { clock, status, answer } = member()
  clock.freeze(3000)
  for (let i = 0; i < 4; i++) {
    expect(status.state).toBe('paused')
    await answer('unanswered')
    clock.advance(50)
  }
  expect(status.state).toBe('isolated')
})

it('becomes isolated if the first check after a long pause times out', async () => {
  const { clock, status, answer } = member()
  clock.freeze(3000)
  clock.advance(1000)
  await answer('unanswered')
  expect(status.state).toBe('isolated')
})

it('ignores the result of a check from before a long pause', async () => {
  const { clock, status, answer } = member()
  clock.freeze(500)
  clock.freeze(3000)
  await answer('confirmed')
  expect(status.state).toBe('paused')
  clock.advance(50)
  await answer('confirmed')
  expect(status.state).toBe('confirmed')
})

it('overlaps a slow check while it is isolated, and ignores that check after a later one has succeeded', async () => {
  const { clock, status, standings, answers, answer } = member()
  status.setState('isolated')
  for (const ms of [0, 149, 1, 149]) {
    clock.advance(ms)
    status.onPeerHeard()
  }
  expect(answers).toHaveLength(2)
  const slow = answers.shift()
  await answer('confirmed')
  status.setState('isolated')
  slow?.('confirmed')
  await settle()
  expect(standings).toEqual(['isolated', 'confirmed', 'isolated'])
})

it('starts new checks after a long pause, without waiting for a pending check', async () => {
  const { clock, status, standings, answers, answer } = member()
  status.setState('isolated')
  status.onPeerHeard()
  const [lost] = answers.splice(0)
  clock.freeze(2000)
  await answer('confirmed')
  lost?.('unanswered')
  await settle()
  expect([standings, answers]).toEqual([['isolated', 'paused', 'confirmed'], []])
})
