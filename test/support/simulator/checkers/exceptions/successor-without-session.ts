import { isRouted } from '../../routing.ts'
import { recoveryMs } from '../fault-time.ts'
import { type Case, handoverTimeoutMs, type VipState } from './case.ts'

/** The new owner serves the client, but cannot report success, because the VIP's route has no session. */
function awaitsRoute({ cluster, scenario, situation, address, holders, cached }: VipState): boolean {
  if (!scenario.customAnnouncer || !isRouted(scenario, address)) return false
  if (holders.length !== 2 || !cached || !holders.includes(cached)) return false

  return situation.isConnected && cluster.router.connectedAt(cached.nextHop) === undefined
}

export const successorWithoutSession: readonly Case[] = [
  {
    name: 'successorWithoutSession',
    // The old owner has stopped answering and has run its hook, but still reports that it holds the VIP.
    during: ['twoOwners', 'heldVsWire', 'wrongRole'],
    limitMs: () => handoverTimeoutMs + recoveryMs,
    applies: awaitsRoute,
  },
]
