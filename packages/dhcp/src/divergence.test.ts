import { describe, expect, it } from 'vitest'
import { Lab, minute } from './test-support/lab.ts'
import type { MemoryDhcpServer } from './testing/index.ts'

const [low, high] = ['10.0.0.50', '10.0.0.150']

describe.each([true, false])('two servers with a split range (authoritative: %s)', authoritative => {
  async function build(
    seed: number,
  ): Promise<{ lab: Lab; servers: readonly [MemoryDhcpServer, MemoryDhcpServer] }> {
    const lab = new Lab(seed)
    const common = { authoritative, leaseTime: 86_400 }
    const s = await lab.serve({ ...common, address: '10.0.0.1', pool: [low] }, 's')
    const t = await lab.serve({ ...common, address: '10.0.0.2', pool: [high] }, 't')
    return { lab, servers: [s, t] }
  }

  it('give hosts that start together one address', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { lab } = await build(seed)
      lab.network.path('s', 'b', { delayMs: 30 })
      lab.network.path('t', 'a', { delayMs: 30 })
      for (const name of ['a', 'b', 'c']) await lab.peer(name)
      await lab.pass(30_000)
      const [address = 'none'] = lab.addresses()
      expect([seed, ...lab.each()]).toEqual([seed, address, address, address])
    }
  })

  it('do not move the VIP when a host returns with a lease of the other server', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const {
        lab,
        servers: [s, t],
      } = await build(seed)
      t.isOff = true
      const before = await lab.peer('a')
      await lab.pass(10_000)
      const last = before.current
      await lab.kill('a')
      ;[s.isOff, t.isOff] = [true, false]
      await lab.peer('b')
      await lab.pass(10_000)
      s.isOff = false
      await lab.peer('a', { ...(last && { last }) })
      await lab.pass(minute)
      expect([seed, last?.address, ...lab.each()]).toEqual([seed, low, high, high])
    }
  })

  it.each([
    ['the lower address', false, low],
    ['the higher address if the server of the lower one is down', true, high],
  ])('let hosts settle on %s after a network partition', async (_, isDown, expected) => {
    for (let seed = 1; seed <= 3; seed++) {
      const {
        lab,
        servers: [s],
      } = await build(seed)
      for (const name of ['a', 'b', 'c']) await lab.peer(name)
      lab.network.partition(['s', 'a'])
      await lab.pass(minute)
      expect(lab.each()).toEqual([low, high, high])
      lab.network.heal()
      s.isOff = isDown
      // The hosts notice at the next renewal.
      await lab.pass(13 * 60 * minute)
      expect([seed, ...lab.each()]).toEqual([seed, expected, expected, expected])
      const messages = await lab.capture()
      await lab.pass(10 * minute)
      expect(messages).toEqual([])
    }
  })
})
