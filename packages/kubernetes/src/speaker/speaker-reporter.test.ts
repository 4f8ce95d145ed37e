import type { Announcement, Speaker, SpeakerEvent } from '@carillon/core'
import { emptySnapshot, type Plan } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { Client } from '../client/client.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { ScriptedPeer } from '../test-support/scripted-peer.ts'
import { SpeakerReporter } from './speaker-reporter.ts'

const announcement = {
  advertisement: { address: '192.0.2.1', services: ['default/web'], options: { interfaces: 'all' } },
  status: { address: '192.0.2.1', state: 'announced', via: ['eth0'] },
} as unknown as Announcement

/** Fails a Service over to this node, and returns the queries with which the reporter lists status objects. */
async function statusQueriesAfter(event: Partial<SpeakerEvent>): Promise<readonly string[]> {
  const [peer, clock] = [new ScriptedPeer(), new FakeClock()]
  const events = new EventEmitter()
  const speaker = {
    node: 'a',
    events,
    plan: { services: new Map([['default/web', {}]]), addresses: new Map() } as unknown as Plan,
    problems: [],
    links: [],
    prefixes: new Map(),
    faults: { all: () => [] },
    sessions: () => [],
    announcements: (protocol: string) => (protocol === 'layer2' ? [announcement] : []),
  } as unknown as Speaker
  const source = { current: () => emptySnapshot } as unknown as KubernetesSource
  const client = new Client({ transport: peer, clock })
  const common = { client, clock, random: () => 0, namespace: 'n' }
  await using reporter = new SpeakerReporter({ ...common, speaker, source })
  reporter.start()
  events.emit('speaker:event', {
    type: 'ownerChanged',
    services: ['default/web'],
    from: 'b',
    to: 'a',
    ...event,
  })
  events.emit('plan:changed')
  await clock.advanceAsync(50)
  return peer.pending
    .filter(({ path }) => path.endsWith('servicel2statuses'))
    .map(({ query }) => query.get('labelSelector') ?? '')
}

it('deletes the status objects of a failed node after taking over its Services', async () => {
  expect(await statusQueriesAfter({ because: 'notAlive' })).toEqual([
    'metallb.io/node=a',
    'metallb.io/node=b',
  ])
})

it('leaves the status objects of a healthy node, which may still announce another IP of the Service', async () => {
  expect(await statusQueriesAfter({ because: 'notOwner' })).toEqual(['metallb.io/node=a'])
  expect(await statusQueriesAfter({})).toEqual(['metallb.io/node=a'])
})
