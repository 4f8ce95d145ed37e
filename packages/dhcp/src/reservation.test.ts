import { describe, expect, it } from 'vitest'
import { dhcp4 } from './dhcp4.ts'
import { type Captured, Lab, minute } from './test-support/lab.ts'
import { replaceServer, reserving, type Script } from './test-support/scripted-server.ts'

const [old, reserved] = ['10.0.0.50', '10.0.0.240']
const seeds = Array.from({ length: 20 }, (_, i) => i + 1)

/** Hosts that hold the old address, and the addresses that each one holds from now on. */
async function running(count: number, seed: number, authoritative = true) {
  const lab = await Lab.build({ authoritative }, seed)
  for (let i = 0; i < count; i++) await lab.peer(`host-${i}`)
  await lab.pass(minute)
  const histories = [...lab.leases.values()].map(lease => {
    const history = [lease.current?.address]
    lease.events.on('lease:changed', () => {
      if (history.at(-1) !== lease.current?.address) history.push(lease.current?.address)
    })
    return history
  })
  return { lab, histories, messages: await lab.capture() }
}

async function untilRefused(lab: Lab, messages: readonly Captured[]): Promise<void> {
  while (!messages.some(({ type }) => type === 'nak')) await lab.pass(1000)
}

describe.each([1, 2, 3])('%i hosts', count => {
  it('move to a reserved address within 30 s of the first refusal, and stay there', async () => {
    for (const seed of seeds) {
      const { lab, histories, messages } = await running(count, seed)
      await replaceServer(lab, reserving(reserved))
      await untilRefused(lab, messages)
      await lab.pass(29_000)
      expect([seed, ...lab.each()]).toEqual([seed, ...Array(count).fill(reserved)])
      const settled = messages.length
      await lab.pass(20 * minute)
      expect([seed, messages.length]).toEqual([seed, settled])
      expect([seed, ...histories]).toEqual([seed, ...Array(count).fill([old, reserved])])
    }
  })

  it.each([true, false])(
    'keep their address if the server loses its database every few seconds (authoritative: %s)',
    async authoritative => {
      for (const seed of seeds.slice(0, 8)) {
        const { lab, histories } = await running(count, seed, authoritative)
        for (let i = 0; i < 600; i++) {
          lab.server.forget()
          await lab.pass(1000 + 4000 * lab.random())
        }
        expect([seed, ...histories]).toEqual([seed, ...Array(count).fill([old])])
      }
    },
  )

  it.each<[string, Script]>([
    [
      'every renewal',
      ({ type, server }) => {
        if (type === 'discover') return { type: 'offer', address: old }
        return server === undefined ? { type: 'nak' } : { type: 'ack', address: old }
      },
    ],
    [
      'every request',
      ({ type }) => (type === 'discover' ? { type: 'offer', address: reserved } : { type: 'nak' }),
    ],
  ])('react to the first NAK at once, and back off if the server refuses %s', async (_, script) => {
    for (const seed of seeds.slice(0, 5)) {
      const { lab, messages } = await running(count, seed)
      await replaceServer(lab, script)
      await untilRefused(lab, messages)
      await lab.pass(3 * minute)
      const firstAt = (wanted: string): number =>
        messages.find(({ type }) => type === wanted)?.at ?? Number.NaN
      expect(firstAt('discover') - firstAt('nak')).toBeLessThan(10)
      const before = messages.length
      await lab.pass(5 * minute)
      const refusals = messages.slice(before).filter(({ type }) => type === 'nak')
      expect(refusals.length).toBeLessThanOrEqual(15 * count)
    }
  })
})

it('keeps the address if the server restarts without its database instead of answering the immediate renewal', async () => {
  const { lab, histories, messages } = await running(1, 1)
  lab.server.forget()
  lab.leases.get('host-0')?.events.once('lease:changed', () => {
    lab.server.forget()
    lab.server.isOff = true
    lab.clock.after(3000, () => {
      lab.server.isOff = false
    })
  })
  await lab.pass(10 * minute)
  expect(messages.filter(({ type }) => type === 'nak')).toHaveLength(2)
  expect(histories).toEqual([[old]])
})

it('does not follow a peer that still insists on the old address', async () => {
  for (const seed of seeds) {
    const { lab, histories, messages } = await running(2, seed)
    await replaceServer(lab, reserving(reserved))
    await untilRefused(lab, messages)
    await lab.pass(30_000)
    const host = lab.host('previous-release')
    const { index = 0, mac = new Uint8Array() } = host.interfaces()[0] ?? {}
    const frames = await host.frames(index, dhcp4.etherType)
    const common = { transaction: 1, clientMac: messages[0]?.clientMac ?? mac, requestedAddress: old }
    const round = [
      { type: 'request' },
      { type: 'discover' },
      { type: 'request', server: '10.0.0.1' },
    ] as const
    for (let i = 0; i < 50; i++)
      for (const message of round) {
        frames.send(dhcp4.encode({ ...common, ...message }, { mac, addresses: [] }) ?? new Uint8Array())
        await lab.pass(200 * lab.random())
      }
    await lab.pass(minute)
    expect([seed, ...histories]).toEqual([seed, [old, reserved], [old, reserved]])
  }
})
