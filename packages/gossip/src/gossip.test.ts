import { silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { Gossip } from './gossip.ts'
import { encodeMessage, encodePacket } from './wire/index.ts'

const port = 7946
const open: AsyncDisposable[] = []
let clock: FakeClock
let network: MemoryNetwork

beforeEach(() => {
  clock = new FakeClock()
  network = new MemoryNetwork({ clock, random: seededRandom(1) })
})
afterEach(async () => {
  for (const one of open.splice(0)) await one[Symbol.asyncDispose]()
})

async function member(name: string, address: string): Promise<Gossip> {
  const gossip = await Gossip.create({
    log: silentLogger,
    name,
    network: network.host(`${name} at ${address}`, address),
    bind: { address, port },
    join: ['10.0.0.1'],
    clock,
    random: seededRandom(open.length + 2),
  })
  open.push(gossip)
  await clock.advanceAsync(1000)
  return gossip
}

it('the last live member accepts a replaced node at its new address', async () => {
  const a = await member('a', '10.0.0.1')
  const first = await member('b', '10.0.0.2')
  network.remove('b at 10.0.0.2')
  await first[Symbol.asyncDispose]()
  await clock.advanceAsync(60_000)
  expect([...a.alive()]).toEqual(['a'])
  const b = await member('b', '10.0.0.3')
  await clock.advanceAsync(5000)
  expect([...a.alive()]).toEqual(['a', 'b'])
  expect([...b.alive()].sort()).toEqual(['a', 'b'])
})

it('a member that closes during its join does not appear when the network heals', async () => {
  const a = await member('a', '10.0.0.1')
  const heal = network.impair({ loss: 1 }, () => true)
  const b = await member('b', '10.0.0.2')
  await b[Symbol.asyncDispose]()
  await clock.advanceAsync(2000)
  heal()
  await clock.advanceAsync(10_000)
  expect(a.members().map(({ name }) => name)).toEqual(['a'])
})

it('a member keeps running when it is suspected at the maximum incarnation', async () => {
  const a = await member('a', '10.0.0.1')
  const b = await member('b', '10.0.0.2')
  const stranger = await network.host('c', '10.0.0.3').datagrams({ address: '10.0.0.3', port })
  open.push(stranger)
  for (const incarnation of [2 ** 32 - 2, 2 ** 32 - 1])
    for (const address of ['10.0.0.1', '10.0.0.2']) {
      const suspicion = encodeMessage({ type: 'suspect', incarnation, node: 'a', from: 'b' })
      stranger.send({ address, port }, encodePacket([suspicion], {}))
      await clock.advanceAsync(10)
      a.publish(Uint8Array.of(incarnation % 256))
    }
  await clock.advanceAsync(60_000)
  expect([...a.alive()]).toEqual(['a', 'b'])
  expect(b.members()).toMatchObject([
    { name: 'a', liveness: 'alive', meta: Uint8Array.of(255) },
    { name: 'b' },
  ])
})

it('a node that reuses the address of a dead member replaces it, and the old name can rejoin elsewhere', async () => {
  const a = await member('a', '10.0.0.1')
  const b = await member('b', '10.0.0.2')
  await member('c', '10.0.0.3')
  await clock.advanceAsync(2000)
  network.remove('b at 10.0.0.2')
  await b[Symbol.asyncDispose]()
  const d = await member('d', '10.0.0.2')
  expect([...a.alive()].sort()).toEqual(['a', 'c', 'd'])
  expect([...d.alive()].sort()).toEqual(['a', 'c', 'd'])
  const again = await member('b', '10.0.0.4')
  await clock.advanceAsync(1000)
  for (const one of [a, d, again]) expect([...one.alive()].sort()).toEqual(['a', 'b', 'c', 'd'])
})

it.each(['c2VjcmV0=', Buffer.from('c2VjcmV0')])(
  'shows no key that is passed in place of its path',
  async keyFile => {
    const error = await Gossip.create({ keyFile: keyFile as string }).catch(error => error)
    expect(error.code).toBe('KEY_FILE_UNREADABLE')
    expect([error.message, error.cause]).toEqual([
      'keyFile must be the path of a file, not its content',
      undefined,
    ])
  },
)
