import type { Cluster } from './cluster.ts'
import { inject } from './faults.ts'
import { describeFault } from './scenario.ts'

const checkMs = 20
/** After the last fault. It includes the cooldown of a task that has failed for lack of a link. */
const recoveryMs = 10_000

/** Injects the faults into a group with a leased VIP, and checks its invariants. Returns the outages. */
export async function runLeaseFaults(cluster: Cluster): Promise<readonly number[]> {
  const { scenario, site, trace, client, prober } = cluster
  const {
    faults,
    leaseMs = 0,
    vips: [vip = ''],
  } = scenario
  const { clock } = site
  const outagesMs: number[] = []
  let lostAt: number | undefined
  let servedAt = clock.now()

  function check(): void {
    cluster.checkFences()
    const { leader = '' } = cluster
    const isServed = client.cache.get(vip) === leader && cluster.node(leader).machine.accepts(vip)
    if (isServed && lostAt !== undefined) outagesMs.push(clock.now() - lostAt)
    if (!isServed) servedAt = clock.now()
    lostAt = isServed ? undefined : (lostAt ?? clock.now())
  }

  // A frame that was sent in time may arrive late.
  if (!faults.some(({ kind }) => kind === 'delay'))
    prober.onClaim = ({ host }) => {
      if (host !== cluster.leader)
        trace.violate('staleClaim', `${host} claims the VIP in the term of ${cluster.leader}`)
    }
  for (const fault of faults)
    clock.after(fault.at, () => {
      trace.add(`BEGIN ${describeFault(fault)}`)
      const end = inject(cluster, fault)
      clock.after(fault.ms, () => {
        trace.add(`END ${describeFault(fault)}`)
        end?.()
      })
    })
  const endAt = clock.now() + Math.max(0, ...faults.map(({ at, ms }) => at + ms))
  // A term that is about to lose its lease is no recovery.
  while (clock.now() < Math.max(endAt, servedAt) + leaseMs && servedAt < endAt + recoveryMs) {
    if (scenario.busy) prober.resolve()
    await site.run(10 * checkMs, check, checkMs)
  }
  if (lostAt !== undefined)
    trace.violate('neverConverges', `the client has ${client.cache.get(vip)}, and ${cluster.leader} led last`)
  return outagesMs
}
