import { arp } from '@carillon/arp'
import { bgp } from '@carillon/bgp'
import { type Clock, type Network, Speaker } from '@carillon/core'
import { type MemoryHost, MemoryNetwork } from '@carillon/core/testing'
import { KubernetesSource, type SnapshotTranslation } from '@carillon/kubernetes'
import { SpeakerReporter } from '@carillon/kubernetes/unstable'
import type { KubeFixture } from './kube-fixture.ts'

/** What a speaker needs of a fixture, with any clock. */
type World = Pick<KubeFixture, 'client' | 'namespace' | 'random' | 'log' | 'metrics'> & {
  readonly clock: Clock
}

/** A host whose only interface is eth0. */
export function hostOf({ clock, random }: World, node: string): MemoryHost {
  const host = new MemoryNetwork({ clock, random }).host(node, '192.0.2.11')
  host.setLink({ name: 'eth0' })
  return host
}

/** Starts a speaker and its status reporter. `keep` registers each part for disposal. */
export async function startSpeaker(
  fixture: World,
  node: string,
  keep: <T extends AsyncDisposable>(one: T) => T,
  translation?: SnapshotTranslation,
  network: Network = hostOf(fixture, node),
): Promise<Speaker> {
  const { client, namespace, clock, random, log, metrics } = fixture
  const common = { client, namespace, clock, random, log, metrics }
  const source = keep(new KubernetesSource({ ...common, ...(translation && { translation }) }))
  const parts = { node, source, network, clock, random, log, metrics, version: '0' }
  const one = keep(new Speaker({ ...parts, assignments: 'adopt', announcers: [arp(), bgp()] }))
  keep(new SpeakerReporter({ ...common, speaker: one, source, network })).start()
  await one.start()
  return one
}
