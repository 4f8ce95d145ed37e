import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AddressPool, createSpeaker } from 'carillon'
import { FakeClock, MemoryNetwork, RecordingLogger, seededRandom } from 'carillon/testing'
import { entriesOf, reconcile, type VirtualIP } from './reconciler.ts'

test('the statuses follow allocation, a crash and a deletion', async () => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  async function start(name: string, id: number) {
    const machine = network.machine(name, `10.0.0.${id}`, `fd00::${id}`)
    const options = { name, peers: ['10.0.0.1'], log: new RecordingLogger() }
    return { machine, speaker: await createSpeaker({ ...machine.spawn().options, ...options }) }
  }
  const [a, b, c] = await Promise.all([start('a', 1), start('b', 2), start('c', 3)])
  const pools = ['10.0.0.100/31', 'fd00::100/120'].map(range => new AddressPool([range]))
  const onNode = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } })
  const store = new Map<string, VirtualIP>([
    ['web', { metadata: { name: 'web' }, spec: onNode('b') }],
    ['db', { metadata: { name: 'db' }, spec: onNode('c') }],
    ['mail', { metadata: { name: 'mail' }, spec: onNode('a') }],
  ])
  let revision = 0
  /** Runs the controller for five seconds, with `a` as its leader. */
  async function statuses(): Promise<string[]> {
    for (let pass = 0; pass < 10; pass++, revision++) {
      for (const { speaker } of [a, b, c]) speaker.setAddresses(entriesOf([...store.values()]), { revision })
      await clock.run(500)
      for (const object of reconcile([...store.values()], pools, a.speaker))
        store.set(object.metadata.name, object)
    }
    return [...store.values()].map(
      ({ status }) => `${status?.addresses} ${status?.node} ${status?.conditions[0]?.reason}`,
    )
  }

  const web = '10.0.0.100,fd00::100 b Announced'
  assert.deepEqual(await statuses(), [web, '10.0.0.101,fd00::101 c Announced', 'fd00::102 a PoolExhausted'])
  assert.ok(b.machine.accepts('10.0.0.100') && b.machine.accepts('fd00::100'))
  c.machine.crash()
  assert.equal((await statuses())[1], '10.0.0.101,fd00::101 undefined NoEligibleNode')
  store.delete('db')
  assert.deepEqual(await statuses(), [web, '10.0.0.101,fd00::102 a Announced'])
})

test('the restart of a Pod changes no condition of a healthy object', async () => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const machines = ['a', 'b', 'c'].map((name, i) => network.machine(name, `10.0.0.${i + 1}`))
  const options = { peers: ['10.0.0.1', '10.0.0.2'], log: new RecordingLogger() }
  const start = (machine: (typeof machines)[number]) =>
    createSpeaker({ ...machine.spawn().options, ...options, name: machine.name })
  const speakers = await Promise.all(machines.map(start))
  const pools = [new AddressPool(['10.0.0.100-10.0.0.120'])]
  const store = new Map<string, VirtualIP>()
  for (let i = 0; i < 12; i++) store.set(`ip-${i}`, { metadata: { name: `ip-${i}` } })
  const conditions = () => [...store.values()].map(({ status }) => status?.conditions[0])
  /** Runs the controller for five seconds, with `a` as its leader. */
  async function run(afterPass = () => {}): Promise<void> {
    for (let pass = 0; pass < 500; pass++) {
      const objects = [...store.values()]
      for (const speaker of speakers) speaker.setAddresses(entriesOf(objects))
      assert.ok(speakers[0])
      for (const object of reconcile(objects, pools, speakers[0])) store.set(object.metadata.name, object)
      afterPass()
      await clock.run(10)
    }
  }

  await run()
  const before = conditions()
  assert.ok(before.every(condition => condition?.status === 'True'))
  for (const [i, machine] of machines.entries()) {
    const closed = speakers[i]?.close()
    await run(() => assert.deepEqual(conditions(), before))
    await closed
    speakers[i] = await start(machine)
    await run(() => assert.deepEqual(conditions(), before))
  }
})
