import { Allocator, emptySnapshot, type Plan, Planner } from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'
import { CarillonError, silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import { planned, served } from '../../test-support/planned.ts'
import { LocalDelivery } from '../local-delivery.ts'
import { ForwardBackend } from './forward.ts'

const drops = `table ip filter {
	chain FORWARD {
		type filter hook forward priority filter; policy drop;
	}
	chain DOCKER-USER {
	}
}
`

it('reports a firewall only while it drops all forwarded connections', async () => {
  const { config } = parseConfig(emptySnapshot)
  const allocation = new Allocator().update({ ...emptySnapshot, config })
  const nothing = { alive: undefined, standalone: true, ignoreExcludeLb: false }
  const plan = new Planner().update({ snapshot: emptySnapshot, config, allocation, ...nothing })
  const clock = new FakeClock()
  let seen = { asked: 0, passed: 0 }
  const backend = new ForwardBackend({
    node: 'a',
    snapshot: () => emptySnapshot,
    clock,
    log: silentLogger,
    load: async input => {
      if (input.startsWith('list ruleset')) return drops
      return Object.entries(seen)
        .map(([name, packets]) => `counter ${name} {\n packets ${packets} bytes 0\n}\n`)
        .join('')
    },
    deleteConnections: async () => {},
    gossipPort: 7946,
    keeper: new KernelReconciler({ clock, watch: () => ({ [Symbol.asyncDispose]: async () => {} }) }),
  })
  await backend.start()
  await backend.planned(plan)
  /** The state of the address after the next counter poll. */
  const after = async (asked: number, passed: number): Promise<'pending' | 'accepted' | CarillonError> => {
    seen = { asked, passed }
    await clock.advanceAsync(10_000)
    return backend.stateOf()
  }
  expect(await after(3, 3)).toBe('accepted')
  const refusal = await after(5, 3)
  expect(refusal).toBeInstanceOf(CarillonError)
  expect(refusal).toMatchObject({ message: expect.stringContaining('Docker drops connections') })
  // No new connections since the last poll, so the state is unchanged.
  expect(await after(5, 3)).toBe(refusal)
  expect(await after(6, 4)).toBe('accepted')
})

it('replaces the rules of a crashed process in one transaction, and is set up for a VIP only afterwards', async () => {
  const services = new Map([['web', { key: 'default/web', state: 'assigned', addresses: ['192.0.2.1'] }]])
  const inputs: string[] = []
  const backend = new ForwardBackend({
    node: 'a',
    snapshot: () => emptySnapshot,
    clock: new FakeClock(),
    log: silentLogger,
    load: async input => String(inputs.push(input)),
    deleteConnections: async () => {},
    gossipPort: 7946,
  })
  await backend.start()
  expect(inputs).toEqual(['list tables\n'])
  const loaded = backend.planned({ services } as unknown as Plan)
  expect(backend.isSetUp('192.0.2.1')).toBe(false)
  await loaded
  expect(backend.isSetUp('192.0.2.1')).toBe(true)
  expect(inputs.slice(1)).toEqual([expect.stringMatching(/delete table.*192\.0\.2\.1/s)])
})

it('forwards to a new endpoint although the plan stays the same', async () => {
  let { snapshot, plan } = planned(served('web', { '10.244.0.5': 'a' }))
  const clock = new FakeClock()
  const inputs: string[] = []
  const delivery = new LocalDelivery(
    new ForwardBackend({
      node: 'a',
      snapshot: () => snapshot,
      clock,
      log: silentLogger,
      load: async input => String(inputs.push(input)),
      deleteConnections: async () => {},
      gossipPort: 7946,
    }),
  )
  delivery.setPlan(plan)
  await clock.advanceAsync(1)
  snapshot = planned(served('web', { '10.244.0.6': 'a' })).snapshot
  delivery.setPlan(plan)
  await clock.advanceAsync(1)
  expect(inputs.map(input => input.match(/10\.244\.0\.\d+/)?.[0])).toEqual(['10.244.0.5', '10.244.0.6'])
})
