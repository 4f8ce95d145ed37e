// Checks a leased address against the kernel: `fence.mjs CHECK ADDRESS`. A failed check throws.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { KernelFence } from '@carillon/sockets/unstable'
import { holdAddress } from '@carillon/speaker'

const [check, address] = process.argv.slice(2)
/** @type {(command: string, ...words: string[]) => string} */
const run = (command, ...words) => execFileSync(command, words, { encoding: 'utf8' })
const server = createServer(socket => socket.on('error', () => {}))
await once(server.listen(80), 'listening')

async function isReachable() {
  const socket = connect(80, address)
  const connected = once(socket, 'connect').then(
    () => true,
    () => false,
  )
  // The kernel completes a local handshake at once, and the second wait follows a poll for that event.
  return Promise.race([connected, pause(50).then(() => pause(1, false))]).finally(() => socket.destroy())
}

const hourMs = 3_600_000
const ending = new AbortController()
const term = { signal: ending.signal, lease: { remainingMs: () => hourMs, watch: () => () => {} } }

/** @type {Record<string, () => Promise<void>>} */
const checks = {
  async deadlines() {
    run('ip', 'address', 'add', address, 'dev', 'lo')
    const fence = new KernelFence([address], 1)
    /** @type {(timeoutMs: number, wallMs: number) => Promise<boolean>} */
    const passesWith = async (timeoutMs, wallMs) => {
      await fence.set({ timeoutMs, notAfter: Date.now() + wallMs })
      await pause(50)
      return isReachable()
    }
    assert.ok(await passesWith(hourMs, hourMs))
    assert.ok(!(await passesWith(hourMs, -1)), 'a delayed renewal must not extend the lease')
    for (const ms of [0, 1, 20])
      assert.ok(!(await passesWith(ms, hourMs)), 'a wall clock that is set back must not extend it')
    assert.ok(await passesWith(hourMs, hourMs))
    const saved = run('nft', 'list', 'ruleset')
    run('nft', `flush ruleset\n${saved}`)
    run('nft', 'flush', 'ruleset')
    assert.ok(!(await passesWith(0, 0)), 'a renewal must restore the table')
    // Each transaction takes the next handles, and a renewal must be none.
    const handles = () => run('nft', '--handle', '--terse', 'list', 'ruleset')
    const before = handles()
    for (let i = 0; i < 5; i++) assert.ok(await passesWith(1000, 1000))
    assert.equal(handles(), before)
    await fence.remove()
    assert.ok(await isReachable())
  },

  async abort() {
    const held = await holdAddress(address, { term })
    assert.ok(await isReachable())
    ending.abort()
    assert.ok(!held.isAnnounced && !(await isReachable()))
    await held.close()
    await assert.rejects(holdAddress(address, { term }), { code: 'TERM_ENDED' })
    const plain = await holdAddress(address)
    assert.ok(await isReachable())
    await plain.close()
  },

  async resets() {
    const held = await holdAddress(address, { term })
    const socket = connect(80, address)
    await once(socket, 'connect')
    const failed = once(socket, 'error')
    ending.abort()
    assert.ok(
      await Promise.race([failed, pause(5000, false, { ref: false })]),
      'a local client must not hang',
    )
    await held.close()
  },

  async foreignAddress() {
    run('ip', 'address', 'add', address, 'dev', 'lo')
    await assert.rejects(holdAddress(address, { term }), { code: 'CANNOT_ANNOUNCE' })
    assert.ok(await isReachable())
  },

  async foreignTable() {
    const held = await holdAddress(address, { term })
    const table = run('nft', 'list', 'tables').trim()
    await held.close()
    run('nft', `flush ruleset; ${table} { chain mine { counter; }; }`)
    const state = () => run('nft', 'list', 'ruleset') + run('ip', 'address', 'show', 'lo')
    const before = state()
    await assert.rejects(holdAddress(address, { term }), { code: 'CANNOT_FENCE' })
    assert.equal(state(), before)
  },
}
await checks[check]()
server.close()
