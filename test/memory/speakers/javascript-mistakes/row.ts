import { format } from 'node:util'
import type { Network } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { expect, vi } from 'vitest'

export interface Row {
  readonly call: string
  readonly mistake: string
  readonly check: () => Promise<void> | void
}

/** A value that the types forbid. */
export const js = (value: unknown): never => value as never

/** A simulated host with one interface. */
export function host(): { clock: FakeClock; network: Network } {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1')
  const linkLocal = { address: 'fe80::1', prefixLength: 64, scope: 'link', usable: true } as const
  network.setLink({ name: 'eth0', addresses: [linkLocal] })
  return { clock, network }
}

async function warningsOf(run: () => unknown): Promise<string[]> {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  await run()
  return warn.mock.calls.map(values => format(...values))
}

/** The call passes its assertions, and prints no warning. */
export const works = (call: string, mistake: string, run: () => unknown): Row => ({
  call,
  mistake,
  check: async () => expect(await warningsOf(run)).toEqual([]),
})

/** The call throws an error that matches `expected`: its code or class, a space, and a part of its message. */
export function throws(call: string, mistake: string, expected: string, run: () => unknown): Row {
  const [kind, ...words] = expected.split(' ')
  const error = {
    [kind === 'TypeError' ? 'name' : 'code']: kind,
    message: expect.stringContaining(words.join(' ')),
  }
  return { call, mistake, check: () => expect(warningsOf(run)).rejects.toMatchObject(error) }
}
