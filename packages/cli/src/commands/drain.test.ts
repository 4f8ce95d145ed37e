import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ServiceStatus, SpeakerStatus } from '@carillon/core'
import { afterEach, expect, it, vi } from 'vitest'
import { Printer } from '../terminal.ts'
import { drain } from './drain.ts'

const service = (name: string, address: string, more: Partial<ServiceStatus>): ServiceStatus => ({
  namespace: 'default',
  name,
  state: 'assigned',
  addresses: [address],
  pool: 'p',
  reason: null,
  announcements: [{ protocol: 'layer2', address, node: 'a', interfaces: 'all' }],
  silent: [],
  owner: 'a',
  since: null,
  succession: ['a'],
  ...more,
})

afterEach(() => vi.unstubAllEnvs())

it('reports why the drain marker file cannot be written', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  const file = join(folder, 'file')
  writeFileSync(file, '')
  vi.stubEnv('STATE_DIRECTORY', join(file, 'state'))
  const getStatus = async (): Promise<SpeakerStatus> =>
    ({ node: 'a', members: [], services: [] }) as unknown as SpeakerStatus
  const terminal = new Printer({ print: () => {}, warn: () => {}, colour: false })
  const options = {
    getStatus,
    json: false,
    recursive: false,
    standalone: false,
    ignoreExcludeLb: false,
    onHost: true,
  }
  await expect(drain('a', { ...options, dryRun: false, hold: true }, terminal)).rejects.toMatchObject({
    code: 'HOST_REFUSES',
    message: expect.stringContaining(join(file, 'state', 'a.drained')),
  })
  rmSync(folder, { recursive: true })
})

/** Runs `drain a` with `--hold` or `--release`, in a state folder of its own. */
async function withMarker(
  isMarked: boolean,
  hold: boolean,
  status: () => object,
  { ifSafe = false, force = false, dryRun = false } = {},
): Promise<{ readonly outcome: unknown; readonly isMarked: boolean }> {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  const marker = join(folder, 'a.drained')
  if (isMarked) writeFileSync(marker, '')
  vi.stubEnv('STATE_DIRECTORY', folder)
  let now = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now)
  const getStatus = async (): Promise<SpeakerStatus> => {
    now += 100_000
    return { node: 'a', sessions: [], services: [], ...status() } as unknown as SpeakerStatus
  }
  const terminal = new Printer({ print: () => {}, warn: () => {}, colour: false })
  const flags = { json: false, recursive: false, standalone: false, ignoreExcludeLb: false, dryRun }
  const outcome = await drain(
    'a',
    { ...flags, getStatus, onHost: true, hold, ifSafe, force, release: !hold },
    terminal,
  ).catch((error: Error) => error.message)
  clock.mockRestore()
  const result = { outcome, isMarked: existsSync(marker) }
  rmSync(folder, { recursive: true })
  return result
}

const drainedMembers = [{ name: 'a', obstacles: [{ because: 'drained' }] }]

it.each([
  { flags: {}, outcome: 1, isMarked: false },
  { flags: { ifSafe: true }, outcome: 1, isMarked: false },
  { flags: { force: true }, outcome: 0, isMarked: true },
  {
    flags: { force: true, ifSafe: true },
    outcome: '--force and --if-safe cannot be combined',
    isMarked: false,
  },
])('a script drains the last node of a VIP only with --force: %j', async ({ flags, ...expected }) => {
  const verdict = {
    state: 'noStandby',
    message: '',
    advice: '',
    nodes: ['a'],
    lastNode: { node: 'a', why: '' },
  } as const
  const services = [service('web', '192.0.2.1', { verdicts: [{ address: '192.0.2.1', ...verdict }] })]
  expect(await withMarker(false, true, () => ({ members: drainedMembers, services }), flags)).toEqual(
    expected,
  )
})

it.each([
  { isMarked: true, hold: true },
  { isMarked: false, hold: true },
  { isMarked: true, hold: false },
])('leaves the marker as it was if the speaker does not react: %j', async ({ isMarked, hold }) => {
  expect(await withMarker(isMarked, hold, () => ({ members: hold ? [] : drainedMembers }))).toEqual({
    outcome: expect.stringContaining('did not react'),
    isMarked,
  })
})

it.each([
  { isMarked: false, hold: true, outcome: 1 },
  { isMarked: true, hold: false, outcome: 0 },
])('changes nothing with --dry-run: %j', async ({ isMarked, hold, outcome }) => {
  const status = { members: [{ name: 'a', liveness: 'alive' }], services: [service('web', '192.0.2.1', {})] }
  expect(await withMarker(isMarked, hold, () => status, { dryRun: true })).toEqual({ outcome, isMarked })
})

it('does not report a host as drained while a BGP peer has its routes', async () => {
  const status = { members: drainedMembers, sessions: [{ routes: { announced: 1 } }] }
  expect(await withMarker(false, true, () => status)).toEqual({
    outcome: expect.stringContaining('still has its routes'),
    isMarked: true,
  })
})

it('queries each Service for its standby if the status of a large cluster lists only owners', async () => {
  const short = ['web', 'db', 'idle'].map((name, i) => service(name, `10.0.0.${i + 1}`, {}))
  const queries: (string | undefined)[] = []
  const getStatus = async (of?: string): Promise<SpeakerStatus> => {
    queries.push(of)
    const services =
      of === undefined
        ? [...short, service('unused', '10.0.0.9', { announcements: [], owner: null, succession: [] })]
        : short
            .filter(({ name }) => of === `default/${name}`)
            .map(entry => ({
              ...entry,
              succession: ['a', 'c', 'b'],
              silent: ['b', 'c'].map(node => ({ protocol: 'layer2', node, because: 'notOwner' }) as const),
            }))
    const members = ['a', 'b', 'c'].map(name => ({ name, address: '', liveness: 'alive' }))
    return { node: 'b', members, services } as unknown as SpeakerStatus
  }
  const out: string[] = []
  const terminal = new Printer({ print: text => out.push(text), warn: () => {}, colour: false })
  const options = {
    getStatus,
    json: true,
    dryRun: true,
    recursive: false,
    standalone: false,
    ignoreExcludeLb: false,
    onHost: true,
  }
  expect(await drain('a', options, terminal)).toBe(0)
  const { addresses } = JSON.parse(out.join('')) as { addresses: readonly { to: string }[] }
  expect(addresses.map(({ to }) => to)).toEqual(['c', 'c', 'c'])
  expect(queries.toSorted()).toEqual(['default/db', 'default/idle', 'default/web', undefined])
})
