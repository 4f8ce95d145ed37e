import type { Cluster, ClusterNode } from '../cluster.ts'
import { segmentOf } from '../scenario.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** After a fault has lasted this long, the verdicts must be right. */
const verdictMs = 2000
/** A health check needs this much longer to fail, and to pass again despite flap damping. */
const checkFailsMs = 2000
const checkPassesMs = 10_000

/** Returns a check of what the connected nodes say about a VIP, against what the client gets. */
export function verdictChecker(
  { scenario }: Cluster,
  deadlines: Deadlines,
  address: string,
): (situation: Situation, server: ClusterNode | undefined) => void {
  let wrong: readonly string[] = []
  const lasting = deadlines.for(`verdict of ${address}`, () => wrong.join(', '))
  const hasFailingChecks = scenario.faults.some(({ kind }) => kind === 'unhealthy')
  const limitMs = scenario.profile ? deadlines.boundMs : verdictMs
  return (situation, server) => {
    const { reachable, isMeshed } = situation.from(segmentOf(address))
    // A node without peers may be unable to tell that it is connected.
    const observers =
      isMeshed && !situation.has('replay') ? situation.running.filter(node => reachable.includes(node)) : []
    const saying = (...states: readonly string[]): readonly string[] =>
      observers.flatMap(({ name, instance }) => {
        const { state = '', message } = instance?.verdict(address) ?? {}
        return states.includes(state) ? `${name} says ${state} ${message}` : []
      })
    const isServed = server !== undefined && server.unhealthy === 0
    // A paused process answers no ARP request, so its VIP is down for every new client.
    const isAnswered = isServed && situation.alive.includes(server)
    wrong = isServed ? saying('down') : saying('serving', 'noStandby')
    lasting('deadButServing', !isServed && wrong.length > 0, limitMs + (hasFailingChecks ? checkFailsMs : 0))
    lasting('servedButDown', isAnswered && wrong.length > 0, limitMs + (hasFailingChecks ? checkPassesMs : 0))
  }
}
