import { join } from '@carillon/group'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { createSpeaker } from '@carillon/speaker'
import { afterEach, describe, expect, it, vi } from 'vitest'

/** Options with a network that the caller has not marked as simulated. */
function unmarked() {
  const clock = new FakeClock()
  const host = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1')
  return {
    name: 'a',
    network: Object.assign(host, { isSimulated: false }),
    clock,
    log: new RecordingLogger(),
  }
}

type Options = ReturnType<typeof unmarked> & { insecure?: boolean }

afterEach(() => vi.unstubAllEnvs())

describe.each([
  ['createSpeaker', (options: Options) => createSpeaker(options), 'set the option keyFile or key;'],
  ['join', (options: Options) => join(options), 'set the option keyFile;'],
] as const)('%s', (_, create, advice) => {
  it('rejects without a key before it opens a socket, and names its option', async () => {
    const options = unmarked()
    const opened = [vi.spyOn(options.network, 'datagrams'), vi.spyOn(options.network, 'listen')]
    await expect(create(options)).rejects.toMatchObject({
      code: 'NO_KEY',
      message: expect.stringContaining(advice),
    })
    for (const spy of opened) expect(spy).not.toHaveBeenCalled()
  })

  it.each(['option', 'variable'])('starts without a key with the %s, and warns', async way => {
    if (way === 'variable') vi.stubEnv('CARILLON_GOSSIP_INSECURE', '1')
    const options = unmarked()
    const member = await create({ ...options, insecure: way === 'option' })
    expect(options.log.lines.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('not encrypted'),
    )
    await Promise.all([member[Symbol.asyncDispose](), options.clock.advanceAsync(5000)])
  })
})

it.each(['short', '{{ carillon_gossip_key }}'])('createSpeaker itself rejects the key %j', async key => {
  await expect(createSpeaker({ ...unmarked(), key })).rejects.toMatchObject({ code: 'BAD_KEY' })
})
