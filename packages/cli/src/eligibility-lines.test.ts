import type { MemberStatus, SpeakerStatus } from '@carillon/core'
import { expect, it } from 'vitest'
import { members } from './commands/members.ts'
import { status } from './commands/status.ts'
import { checkSpeaker } from './doctor/speaker.ts'
import { Printer } from './terminal.ts'

const obstacle = {
  because: 'cannotAnnounce',
  duty: 'ipv4',
  message: 'cannot be elected for IPv4 addresses: CAP_NET_RAW is missing',
  advice: 'run it as root',
} as const

const member = (name: string, more: Partial<MemberStatus> = {}): MemberStatus => ({
  name,
  address: `${name}:7946`,
  liveness: 'alive',
  ...more,
})

const answer = (...all: readonly MemberStatus[]): SpeakerStatus => ({
  node: 'a',
  version: '1.2.3',
  startedAt: '2026-01-01T00:00:00.000Z',
  now: '2026-01-01T00:00:00.000Z',
  configuration: 'valid',
  members: all,
  services: [],
  pools: [],
  problems: [],
  interfaces: [],
  announcers: [],
  sessions: [],
  events: [],
})

async function print(command: typeof status, current: SpeakerStatus): Promise<readonly string[]> {
  const out: string[] = []
  const terminal = new Printer({ print: text => out.push(text), warn: () => {}, colour: false })
  expect(await command({ getStatus: async () => current, json: false }, terminal)).toBe(0)
  return out.join('\n').split('\n')
}

it('prints nothing if all nodes are eligible', async () => {
  const healthy = answer(member('a'), member('b'))
  expect(await print(status, healthy)).toHaveLength(1)
  expect((await print(members, healthy))[0]).toBe('NAME  ADDRESS  LIVENESS')
  expect(checkSpeaker(healthy)).toMatchObject([{ result: 'ok' }])
})

it('lists ineligible nodes, grouped by reason', async () => {
  const labelled = {
    because: 'nodeLabeledExcludeBalancers',
    message: 'cannot be elected: labelled',
    advice: '',
  } as const
  const state = answer(
    member('a', { obstacles: [obstacle] }),
    member('b', { obstacles: [obstacle] }),
    member('c', { obstacles: [labelled] }),
  )
  expect((await print(status, state)).slice(1)).toEqual([
    'warning: a, b: each cannot be elected for IPv4 addresses: CAP_NET_RAW is missing; run it as root',
  ])
  const rows = await print(members, state)
  expect(rows[1]).toMatch(/^a +a:7946 +alive +cannot be elected for IPv4 addresses: CAP_NET_RAW is missing$/)
  expect(rows[3]).toMatch(/cannot be elected: labelled$/)
  expect(checkSpeaker(state)).toMatchObject([{ result: 'error', advice: 'run it as root' }])
})

const failing = (vip: string, healthCheck: string) =>
  ({
    because: 'cannotAnnounce',
    addresses: `${vip}-${vip}`,
    healthCheck,
    message: `yields ${vip}: ${healthCheck}`,
    advice: 'repair it',
  }) as const

it('prints each cause of a VIP that is down once, and fills REASON', async () => {
  const address = '10.0.0.1'
  const message = 'the health check fails on a, b: refused'
  const verdicts = [{ address, state: 'down', cause: 'healthCheck', message, advice: 'repair it', nodes: [] }]
  const web = {
    namespace: 'default',
    name: 'web',
    addresses: [address],
    owner: 'a',
    since: null,
    succession: [],
    announcements: [],
    verdicts,
  }
  const state = answer(
    member('a', { obstacles: [failing(address, 'refused')] }),
    member('b', { obstacles: [failing(address, 'refused')] }),
    member('c', { obstacles: [failing(address, 'timeout'), failing('fd00::1', 'timeout')] }),
  )
  const lines = await print(status, { ...state, services: [web] } as unknown as SpeakerStatus)
  expect(lines.slice(1, 4)).toEqual([
    `error: 10.0.0.1 is down: ${message}; repair it`,
    'warning: c yields 10.0.0.1, yields fd00::1: timeout; repair it',
    '',
  ])
  expect(lines.at(-1)).toMatch(/ down +no healthy backend$/)
})

it('calls a failed member down', async () => {
  const rows = await print(members, answer(member('a'), member('b', { liveness: 'dead' })))
  expect(rows[2]).toMatch(/^b +b:7946 +down$/)
})
