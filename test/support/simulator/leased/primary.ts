import { once } from 'node:events'
import { join, type LeaderTerm } from '@carillon/group'
import { holdAddress } from '@carillon/speaker'
import type { Deployment, NodeInputs } from '../deployment.ts'
import { nameOf, type Scenario } from '../scenario.ts'
import type { Environment } from '../site/node.ts'
import { gossipPort } from '../site/programs.ts'
import type { Trace } from '../trace.ts'

export interface LeasedContext {
  readonly scenario: Scenario
  readonly trace: Trace
  onTerm(leader: string): void
}

/** The program of `examples/primary`. */
export async function deployPrimary(
  context: LeasedContext,
  { isWitness }: NodeInputs,
  { peers, ...environment }: Environment,
): Promise<Deployment> {
  const { nodes, vips, leaseMs, sticky, unfenced, promotionMs } = context.scenario
  const { name, clock } = environment
  const options = { ...environment, log: context.trace.logger(name) }
  const quorum = Array.from({ length: nodes }, (_, i) => nameOf(i + 1))
  const group = await join({
    ...options,
    peers,
    quorum,
    quorumLeaseMs: leaseMs,
    stopTimeoutMs: 60_000,
    bind: { port: gossipPort },
  })
  const changeRole = (): Promise<void> =>
    new Promise(resolve => (promotionMs ? clock.after(promotionMs, resolve) : resolve()))
  let holds = (): boolean => false

  async function lead(term: LeaderTerm): Promise<void> {
    context.onTerm(name)
    await changeRole()
    // Without a link, the task fails, and the leader steps down with an error in its log.
    const held = await holdAddress(vips[0] ?? '', { ...options, term: unfenced ? undefined : term })
    holds = () => held.isAnnounced
    if (term.isValid()) await once(term.signal, 'abort')
    context.trace.states.add(`term ended: ${term.signal.reason.cause}`)
    await held.close()
    await changeRole()
  }

  if (!isWitness) group.lead('primary', lead, { sticky, priority: name === nameOf(1) ? 1 : 0 })
  return {
    ready: Promise.resolve(),
    holds: () => holds(),
    close: () => group.leave(),
    configure() {},
    owner: () => group.leader('primary'),
    verdict: () => undefined,
    history: () => [],
  }
}
