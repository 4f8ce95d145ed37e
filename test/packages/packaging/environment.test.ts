// The packed library in the environments of real programs: with preloads, with files that disappear, and closed during its start.
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { nodes } from '../../support/nodes.ts'
import { readersProject, run } from './support/packed.ts'

const folder = mkdtempSync(join(tmpdir(), 'carillon-environment-'))

/** A private copy of the package, whose files the programs move. */
beforeAll(() => {
  mkdirSync(join(folder, 'node_modules'))
  for (const name of readdirSync(join(readersProject, 'node_modules'))) {
    const [from, to] = [join(readersProject, 'node_modules', name), join(folder, 'node_modules', name)]
    if (name === 'carillon') cpSync(from, to, { recursive: true })
    else symlinkSync(from, to)
  }
  writeFileSync(join(folder, 'gossip.key'), Buffer.alloc(32, 7).toString('base64'))
  writeFileSync(join(folder, 'preload.cjs'), "require('node:fs').writeSync(1, 'preloaded\\n')")
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Without duplicate address detection, which leaves NDP unusable for the first seconds. A speaker warns about that. */
const network = `
sysctl -qw net.ipv6.conf.default.accept_dad=0
ip link set lo up
ip link add eth0 type veth peer name veth0
ip link set veth0 up
ip address add 10.0.0.1/24 dev eth0
ip link set eth0 up
exec "$@"`

/** Runs a program in its own network namespace, and returns its output once it has exited by itself. */
async function output(program: string, { node = process.execPath, flags = [] as string[], env = {} } = {}) {
  writeFileSync(join(folder, 'main.mjs'), program)
  const words = ['--net', 'sh', '-ec', network, 'sh', node, ...flags, 'main.mjs']
  const { printed, code } = await run('unshare', words, { cwd: folder, env: { ...process.env, ...env } })
  expect(code, printed).toBe(0)
  return printed
}

describeLab('a program', ['unshare'], () => {
  it.each(nodes)(
    "runs its preloads once under Node $release, and not in Carillon's threads",
    async ({ path }) => {
      const program = `
import { once } from 'node:events'
import { createSpeaker } from 'carillon'
import { Bfd } from 'carillon/bgp/bfd'
const speaker = await createSpeaker({ keyFile: 'gossip.key' })
speaker.setAddresses([{ address: '10.0.0.100' }])
await once(speaker, 'acquired')
const bfd = new Bfd()
const session = bfd.session({ peer: '10.0.0.2' })
while (session.status().counters.controlOut === 0) await new Promise(resolve => setTimeout(resolve, 20))
await Promise.all([speaker.close(), bfd.close()])`
      const node = await path()
      const flags = ['--max-old-space-size=512', '--import', './preload.cjs']
      expect(await output(program, { node, flags })).toBe('preloaded\n')
      expect(await output(program, { node, env: { NODE_OPTIONS: '-r ./preload.cjs' } })).toBe('preloaded\n')
    },
  )

  it("gets a thread's error as the cause, and succeeds once the files are back", async () => {
    const program = `
import { renameSync } from 'node:fs'
import { Gossip } from 'carillon/gossip'
renameSync('node_modules', 'away')
const error = await Gossip.create({ keyFile: 'gossip.key' }).catch(error => error)
renameSync('away', 'node_modules')
console.log(error.code, error.cause.code)
const gossip = await Gossip.create({ name: 'a', keyFile: 'gossip.key' })
console.log([...gossip.alive()])
await gossip.close()`
    expect(await output(program)).toMatch(/^THREAD_ENDED (ERR_)?MODULE_NOT_FOUND\n\[ 'a' \]\n$/)
  })

  it('loads the addon after a failed attempt', async () => {
    const program = `
import { renameSync } from 'node:fs'
import { systemNetwork } from 'carillon/sockets'
renameSync('node_modules', 'away')
console.log(await systemNetwork().neighbours().catch(error => error.code))
renameSync('away', 'node_modules')
console.log(Array.isArray(await systemNetwork().neighbours()))`
    expect(await output(program)).toBe('SOCKETS_UNAVAILABLE\ntrue\n')
  })

  it('holds a VIP as the new leader while its node_modules is missing', async () => {
    const program = `
import { execSync } from 'node:child_process'
import { renameSync } from 'node:fs'
import { holdAddress, join } from 'carillon'
const group = await join({ keyFile: 'gossip.key' })
renameSync('node_modules', 'away')
process.on('exit', () => renameSync('away', 'node_modules'))
const vip = await new Promise(resolve => group.lead('primary', () => resolve(holdAddress('10.0.0.100'))))
console.log(execSync('ip address').includes('10.0.0.100'))
await vip.close()
await group.leave()`
    expect(await output(program)).toBe('true\n')
  })

  it('closes a speaker at any moment of its start, without a message or a leak', async () => {
    const program = `
import { execSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { createSpeaker } from 'carillon'
async function startAndClose(afterMs) {
  const speaker = await createSpeaker({ keyFile: 'gossip.key' })
  speaker.setAddresses([{ address: '10.0.0.100' }, { address: '2001:db8::100' }])
  if (afterMs > 0) await setTimeout(afterMs)
  await speaker.close()
}
async function descriptors(expected) {
  const count = () => readdirSync('/proc/self/fd').length
  // The network thread exits shortly after its last user.
  for (let waited = 0; waited < 2000 && count() !== expected; waited += 20) await setTimeout(20)
  return count()
}
await startAndClose(500)
const before = await descriptors()
for (const afterMs of [0, 0, 1, 2, 3, 5, 8, 13, 21, 34, 55, 89, 144, 233, 377]) await startAndClose(afterMs)
console.log((await descriptors(before)) - before, execSync('ip address').includes('.100'))`
    expect(await output(program)).toBe('0 false\n')
  })
})
