import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { removeStaleState } from '@carillon/host/accept'
import { openKernelDelivery } from '@carillon/host/unstable'
import { beforeEach, expect, it, vi } from 'vitest'
import { program } from '../program.ts'

vi.mock('@carillon/host/accept', async original => ({
  ...(await original()),
  removeStaleState: vi.fn(async () => {}),
}))
vi.mock('@carillon/host/unstable', async original => ({
  ...(await original()),
  openKernelDelivery: vi.fn(() => Promise.reject(new Error('this host has been changed'))),
}))

const host = '127.0.0.1'

/** The error output of `carillon run` while another speaker uses these ports. */
async function runAlongside(...ports: readonly string[]): Promise<string> {
  const output: string[] = []
  const words = ['run', '--manifests', tmpdir(), '--accept', 'local', '--check-ports', 'off', ...ports]
  const terminal = { print: () => {}, warn: (text: string) => output.push(text), colour: false }
  expect(await program(words, terminal)).toBe(1)
  return output.join('\n')
}

beforeEach(() => {
  vi.mocked(openKernelDelivery).mockClear()
})

it('does not touch addresses on lo while another speaker uses its HTTP port', async () => {
  const other = createServer().listen(0, host)
  await once(other, 'listening')
  const { port } = other.address() as { port: number }
  expect(await runAlongside('--http', `${host}:${port}`, '--gossip-bind', `${host}:0`)).toContain('--http')
  expect(openKernelDelivery).not.toHaveBeenCalled()
  other.close()
})

it('does not touch addresses on lo while another speaker uses its gossip port', async () => {
  const other = createSocket('udp4').bind(0, host)
  await once(other, 'listening')
  expect(await runAlongside('--http', 'off', '--gossip-bind', `${host}:${other.address().port}`)).toMatch(
    /EADDRINUSE.*use another port on every node, in --gossip-bind and --gossip-join$/,
  )
  expect(openKernelDelivery).not.toHaveBeenCalled()
  other.close()
})

it('does not clean up the state of a running speaker', async () => {
  const other = createSocket('udp4').bind(0, host)
  await once(other, 'listening')
  expect(await runAlongside('--clean-up', '--gossip-bind', `${host}:${other.address().port}`)).toContain(
    'EADDRINUSE',
  )
  expect(removeStaleState).not.toHaveBeenCalled()
  other.close()
})

it('cleans up leftovers without manifests or --address', async () => {
  const silent = { print: () => {}, warn: () => {}, colour: false }
  expect(await program(['run', '--clean-up', '--gossip-bind', `${host}:0`], silent)).toBe(0)
  expect(removeStaleState).toHaveBeenCalledOnce()
})
