import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Gossip } from '../gossip.ts'
import { Keyring } from './keyring.ts'

/** Options with a network that does not claim to be simulated. */
function unmarked(address = '10.0.0.1') {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', address)
  return { network: Object.assign(network, { isSimulated: false }), clock, log: new RecordingLogger() }
}

async function starts(options: Parameters<typeof Gossip.create>[0]) {
  await using gossip = await Gossip.create(options)
  expect(gossip.alive().size).toBe(1)
}

afterEach(() => vi.unstubAllEnvs())

describe('Gossip.create', () => {
  it.each([
    {},
    { keyFile: undefined },
    { key: null as never },
    { keyring: new Keyring() },
    { insecure: false },
  ])('refuses %j, and says how to create a key', async options => {
    await expect(Gossip.create({ ...unmarked(), ...options })).rejects.toMatchObject({
      code: 'NO_KEY',
      message: expect.stringMatching(/the option keyFile.*openssl rand -base64 32/),
    })
  })

  it.each(['127.0.0.1', '::1'])('needs no key on %s', address =>
    starts({ ...unmarked(address), bind: { address, port: 7946 } }),
  )

  it('needs no key on a simulated network', () => {
    const options = unmarked()
    Object.assign(options.network, { isSimulated: true })
    return starts(options)
  })

  it('starts without a secret key with the option insecure', async () => {
    await expect(Gossip.create({ ...unmarked(), key: 'short' })).rejects.toMatchObject({ code: 'BAD_KEY' })
    await starts({ ...unmarked(), insecure: true })
    await starts({ ...unmarked(), insecure: true, key: 'short' })
  })

  it('starts without a key with CARILLON_GOSSIP_INSECURE=1', () => {
    vi.stubEnv('CARILLON_GOSSIP_INSECURE', '1')
    return starts(unmarked())
  })

  it.each(['', '0', 'false'])('needs a key with CARILLON_GOSSIP_INSECURE=%s', async value => {
    vi.stubEnv('CARILLON_GOSSIP_INSECURE', value)
    await expect(Gossip.create(unmarked())).rejects.toMatchObject({ code: 'NO_KEY' })
  })

  it('does not take text for the switch', async () => {
    await expect(Gossip.create({ ...unmarked(), insecure: 'false' as never })).rejects.toThrow(TypeError)
  })
})
