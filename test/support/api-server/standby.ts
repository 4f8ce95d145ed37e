import { FakeClock } from '@carillon/core/testing'
import { type Client, LeaderElection } from '@carillon/kubernetes'
import type { KubeApiServer } from '@carillon/test-apiserver'
import { until } from './until.ts'

/** Runs a standby for a held Lease until its watch reports a change. This exercises the permissions that a standby needs. */
export async function standBy(
  server: KubeApiServer,
  client: Client,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Promise<void> {
  // The clock never advances, so the standby reads the Lease only once.
  const clock = new FakeClock()
  await using election = new LeaderElection({ client, namespace, name, identity: 'standby', clock })
  election.start()
  await until(() => election.status().holder)
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', namespace, name }
  await server.store.patch(lease, { metadata: { annotations: { changed: 'yes' } } })
  await until(() => election.noted('changed'))
}
