import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import { expect, it } from 'vitest'
import { Printer } from '../terminal.ts'
import { status } from './status.ts'

const service = (name: string, more: Partial<ServiceStatus>): ServiceStatus => ({
  namespace: 'default',
  name,
  state: 'assigned',
  addresses: [],
  pool: null,
  reason: null,
  announcements: [],
  silent: [],
  owner: null,
  since: null,
  succession: [],
  ...more,
})

const answer = {
  node: 'a',
  version: '1.0.0',
  startedAt: '2026-01-01T00:00:00Z',
  now: '2026-01-01T00:01:00Z',
  configuration: 'valid',
  members: [],
  problems: [],
  sessions: [],
  announcers: [],
  services: [
    service('web', { addresses: ['10.0.0.1'], owner: 'a' }),
    service('waiting', { state: 'pending', reason: { code: 'NoPools', message: 'there is no pool' } }),
    service('internal', {
      state: 'ignored',
      reason: { code: 'notLoadBalancer', message: 'the type is ClusterIP' },
    }),
  ],
} as unknown as SpeakerStatus

async function printed(json: boolean, shown = answer): Promise<string> {
  const lines: string[] = []
  const terminal = new Printer({ print: text => lines.push(text), warn: () => {}, colour: false })
  expect(await status({ getStatus: async () => shown, json }, terminal)).toBe(0)
  return lines.join('\n')
}

it('lists assigned and pending Services, and all Services as JSON', async () => {
  const table = await printed(false)
  expect(table).toMatch(/default\/web .*10\.0\.0\.1/)
  expect(table).toMatch(/default\/waiting .*NoPools: there is no pool/)
  expect(table).not.toContain('internal')
  expect(JSON.parse(await printed(true)).services).toHaveLength(3)
})

it('shows the holder of an address that its isolated owner does not take over', async () => {
  const fault = { address: '10.0.0.1', code: 'conflict', node: 'a', message: '', advice: '' }
  for (const leftTo of ['b', '02:00:00:00:00:09']) {
    const shown = { ...answer, faults: [{ ...fault, leftTo }] } as unknown as SpeakerStatus
    expect(await printed(false, shown)).toMatch(new RegExp(`default/web +10\\.0\\.0\\.1 +${leftTo} `))
  }
})

it('warns about expected members that are unreachable', async () => {
  const alone = { ...answer, unanswered: ['10.0.0.2:7946', 'c:7946'] }
  expect(await printed(false, alone)).toContain(
    'warning: cannot reach the expected members at 10.0.0.2:7946, c:7946; "carillon doctor" shows why',
  )
  expect(await printed(false)).not.toContain('warning')
})

it('names the members that are not alive', async () => {
  const members = ['alive', 'dead', 'dead', 'suspect', 'left'].map((liveness, i) => ({
    name: `n${i}`,
    liveness,
  }))
  const lines = (await printed(false, { ...answer, members } as unknown as SpeakerStatus)).split('\n')
  expect(lines.slice(1, 4)).toEqual([
    'warning: n1, n2 are down',
    'warning: n3 is not responding',
    'n4 has left the cluster',
  ])
})

it('warns if gossip has no key, and still exits with 0', async () => {
  expect(await printed(false, { ...answer, unencrypted: true })).toMatch(
    /^warning: gossip has no key.*--gossip-key-file/m,
  )
})

it('prints a line for each address that clients may not reach', async () => {
  const fault = { address: '10.0.0.1', code: 'conflict', message: 'two have it', advice: 'getStatus them' }
  const faulty = { ...answer, faults: [fault], moreFaults: 7 } as unknown as SpeakerStatus
  const lines = (await printed(false, faulty)).split('\n').filter(line => line.startsWith('fault'))
  expect(lines).toEqual(['fault: two have it; getStatus them', 'fault: and 7 more'])
  expect(await printed(false)).not.toMatch(/^fault/m)
})

it('prints a line for each address of a Service that is placed on several nodes', async () => {
  const placed = (address: string, owner: string, next: string) => {
    return { addresses: [address], owner, since: null, succession: [owner, next] }
  }
  const placements = [placed('10.0.0.1', 'a', 'b'), placed('10.0.0.2', 'b', 'c')]
  const services = [service('web', { addresses: ['10.0.0.1', '10.0.0.2'], owner: 'a', placements })]
  const table = await printed(false, { ...answer, services })
  expect(table).toMatch(/default\/web +10\.0\.0\.1 +a +- +b\b/)
  expect(table).toMatch(/default\/web +10\.0\.0\.2 +b +- +c\b/)
})

it('warns about leases that are missing or not renewed', async () => {
  const lease = {
    name: 'dhcp:web',
    address: '10.0.0.50',
    until: '2026-01-01T01:00:00Z',
    failing: false,
    mac: '',
  }
  const shown = (more: object): Promise<string> =>
    printed(false, { ...answer, leases: [{ ...lease, ...more }] } as unknown as SpeakerStatus)
  expect(await shown({})).not.toContain('DHCP')
  expect(await shown({ failing: true })).toContain(
    'no DHCP server renews the lease of 10.0.0.50 (dhcp:web): it expires at 2026-01-01T01:00:00Z',
  )
  expect(await shown({ address: null, until: null })).toContain('dhcp:web is waiting for a DHCP server')
  expect(await shown({ address: null, until: null, failing: true })).toContain(
    'no DHCP server offers an address',
  )
  const problem = 'eth0 is missing or down'
  expect(await shown({ address: null, until: null, problem })).toContain(`dhcp:web has no lease: ${problem}`)
  expect(await shown({ failing: true, problem })).toContain(
    `the lease of 10.0.0.50 (dhcp:web) is not renewed, and expires at 2026-01-01T01:00:00Z: ${problem}`,
  )
})
