import type { Snapshot } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import type { LeaderElection } from '../lease/leader-election.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { snapshotOf, type Written, write } from '../test-support/configuration.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { Controller } from './controller.ts'

const first = write.pool('first', ['192.0.2.0/28'])
const second = write.pool('second', ['198.51.100.0/28'])

/** A snapshot with pools, and with Services that have an IP and a pool. */
const cluster = (
  pools: readonly Written[],
  services: Readonly<Record<string, string | undefined>>,
): Snapshot =>
  snapshotOf(
    ...pools,
    ...Object.entries(services).map(([name, ip]) => ({
      ...write.service(name, ...(ip === undefined ? [] : [ip])),
      metadata: {
        name,
        namespace: 'default',
        annotations: ip === undefined ? {} : { 'metallb.io/ip-allocated-from-pool': 'first' },
      },
      spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.1'], ports: [{ port: 80 }] },
    })),
  )

/** A controller that is the leader and has assigned the Service `web` an IP from the first pool. */
async function leading() {
  const [peer, clock] = [new ScriptedPeer(), new FakeClock()]
  let snapshot = cluster([first, second], { web: '192.0.2.0' })
  const source = {
    events: new EventEmitter(),
    /** The error code with which the watches currently fail. */
    code: undefined as string | undefined,
    current: () => snapshot,
    start: async () => snapshot,
    refresh: async () => snapshot,
    versionOf: () => '1',
    onRestore: () => () => {},
    status: () => ({
      kinds: [source.code === undefined ? {} : { failing: { error: { code: source.code } } }],
    }),
  }
  const election = {
    events: new EventEmitter(),
    leading: false,
    start: () => {},
    leave: async () => {},
    noted: () => undefined,
    note: () => {},
  }
  const see = (next: Snapshot): void => {
    snapshot = next
    source.events.emit('snapshot:changed', next)
  }
  const lead = async (is: boolean): Promise<void> => {
    election.leading = is
    election.events.emit(is ? 'leader:elected' : 'leader:lost')
    await clock.advanceAsync(0)
  }
  const controller = new Controller({
    client: new Client({ transport: peer, clock }),
    namespace: 'metallb-system',
    source: source as unknown as KubernetesSource,
    election: election as unknown as LeaderElection,
    clock,
    random: () => 0,
  })
  await controller.start()
  await lead(true)
  /** The pending writes to Services. */
  const written = () =>
    peer.pending
      .filter(({ path, cancelled }) => /services\/.*\/status$/.test(path) && !cancelled)
      .map(({ path, body }) => [path.split('/').at(-2), body])
  return { controller, clock, source, see, lead, written }
}

const has = (ip: string): object => ({ status: { loadBalancer: { ingress: [{ ip }] } } })

it('restores an IP that was removed externally just before the leader lost the API server', async () => {
  const { controller, clock, see, lead, written } = await leading()
  see(cluster([first], { web: undefined }))
  await lead(false)
  see(cluster([first], { another: undefined, web: undefined }))
  await lead(true)
  await clock.advanceAsync(250)
  expect(written()).toMatchObject([
    ['another', has('192.0.2.1')],
    ['web', has('192.0.2.0')],
  ])
  await controller[Symbol.asyncDispose]()
})

it('keeps the IPs of Services while a pool is replaced, even across an API server outage', async () => {
  const { controller, clock, source, see, written } = await leading()
  see(cluster([second], { web: '192.0.2.0' }))
  source.code = 'API_UNREACHABLE'
  await clock.advanceAsync(8000)
  source.code = 'API_FORBIDDEN'
  see(cluster([first, second], { web: '192.0.2.0' }))
  await clock.advanceAsync(8000)
  expect(written()).toEqual([])
  // A pool that is not recreated counts as deleted.
  see(cluster([second], { web: '192.0.2.0' }))
  await clock.advanceAsync(3000)
  expect(written()).toMatchObject([['web', has('198.51.100.0')]])
  await controller[Symbol.asyncDispose]()
})
