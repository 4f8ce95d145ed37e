import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { createSpeaker, holdAddress } from './index.ts'

const message = 'a URL would connect from the real host: on a simulated machine, use a function'

function simulatedMachine() {
  const clock = new FakeClock()
  const machine = new MemoryNetwork({ clock, random: seededRandom(1) }).machine('a', '10.0.0.1')
  return { clock, machine, options: { ...machine.spawn().options, name: 'a', log: new RecordingLogger() } }
}

describe.each(['tcp://127.0.0.1:1', 'http://127.0.0.1:1/'])(
  'on a simulated machine, the check %s',
  healthCheck => {
    it('makes only its own entry invalid', async () => {
      const { clock, machine, options } = simulatedMachine()
      const speaker = await createSpeaker(options)
      const invalid = speaker.setAddresses([
        { key: 'url', address: '10.0.0.100', healthCheck },
        { key: 'function', address: '10.0.0.101', healthCheck: () => true },
      ])
      await clock.run(5000)
      expect(invalid).toEqual([{ key: 'url', field: 'healthCheck', message }])
      expect([machine.accepts('10.0.0.100'), machine.accepts('10.0.0.101')]).toEqual([false, true])
    })

    it('is rejected by holdAddress', async () => {
      const { clock, options } = simulatedMachine()
      const held = holdAddress('10.0.0.100', { ...options, healthCheck })
      await Promise.all([expect(held).rejects.toThrow(`healthCheck: ${message}`), clock.run(5000)])
    })
  },
)
