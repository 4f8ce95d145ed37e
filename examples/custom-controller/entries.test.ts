import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { V1Pod } from '@kubernetes/client-node'
import { createSpeaker } from 'carillon'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from 'carillon/testing'
import { entriesOf, type FloatingIP } from './entries.ts'

const web: FloatingIP = {
  metadata: { name: 'web' },
  spec: { address: '10.0.0.100', pods: { namespace: 'shop', labels: { app: 'web' } } },
}
const podOn = (nodeName: string, ready = 'True'): V1Pod => ({
  metadata: { namespace: 'shop', labels: { app: 'web' } },
  spec: { nodeName, containers: [] },
  status: { conditions: [{ type: 'Ready', status: ready }] },
})

test('the IP is on a node with a ready Pod, or on none', async () => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const machines = ['a', 'b', 'c'].map((name, i) => network.machine(name, `10.0.0.${i + 1}`))
  const options = { peers: ['10.0.0.1'], log: new RecordingLogger() }
  const speakers = await Promise.all(
    machines.map(machine => createSpeaker({ ...machine.spawn().options, ...options, name: machine.name })),
  )
  let revision = 0
  async function holdersWith(...pods: V1Pod[]): Promise<string> {
    revision++
    for (const speaker of speakers) speaker.setAddresses(entriesOf([web], pods), { revision })
    await clock.run(5000)
    return machines.flatMap(machine => (machine.accepts('10.0.0.100') ? machine.name : [])).join()
  }

  assert.equal(await holdersWith(podOn('b'), podOn('b')), 'b')
  assert.match(await holdersWith(podOn('a'), podOn('c')), /^[ac]$/)
  assert.equal(await holdersWith(podOn('b', 'False'), podOn('c')), 'c')
  assert.equal(await holdersWith(), '')
  assert.equal(speakers[0]?.state('web')?.reason, 'NoEligibleNode')
})
