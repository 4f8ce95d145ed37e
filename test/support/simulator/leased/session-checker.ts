import { type MemoryLoopback, platformOf } from '@carillon/runtime/unstable'
import type { Cluster, ClusterNode } from '../cluster.ts'
import type { Fault, Scenario } from '../scenario.ts'

/** So many that their resets outlast the time for which a VIP lingers. */
const sessionsPerHost = 300

/** The limit without a lease, and the time to act on it. */
const maxWaitMs = 62_000

/** A host that has just returned needs this long to learn of the term. */
const rejoinMs = 3000

/** The sessions that clients have opened to one host. They never follow the VIP, and they never send. */
interface Sessions {
  readonly openedAt: number
  open: number
  hasSeenOtherTerm: boolean
  waitingSince: number
}

/** The faults that must only delay the sessions of the one primary. */
function isHarmless({ kind, isRestart, ms }: Fault): boolean {
  if (kind === 'stop') return isRestart === true
  // The sessions wait for 65 s, of which the other faults may take 10.
  if (kind === 'unanswered') return ms < 55_000
  // The check must decline for 3 s.
  if (kind === 'unhealthy') return ms < 3000
  return ['kill', 'pause', 'blockMainThread', 'unplug', 'isolate'].includes(kind)
}

function mustSurvive({ primaries, faults }: Scenario): boolean {
  // Two faults of Patroni could add up to more than a limit.
  const faultsOfBackend = faults.filter(({ kind }) => kind === 'unanswered' || kind === 'unhealthy').length
  return (
    primaries === 1 && faultsOfBackend <= 1 && faults.every(fault => fault.node === 1 && isHarmless(fault))
  )
}

/** Judges a leased VIP by clients that stay with the host to which they have connected. */
export class SessionChecker {
  readonly #cluster: Cluster
  readonly #address: string
  readonly #sessions = new Map<ClusterNode, Sessions>()

  constructor(cluster: Cluster, address: string) {
    this.#cluster = cluster
    this.#address = address
  }

  check(): void {
    for (const node of this.#cluster.nodes) {
      const sessions = this.#sessionsOf(node)
      if (sessions) this.#judge(node, sessions)
      else if (node.holds(this.#address) && node.machine.accepts(this.#address)) this.#connect(node)
    }
  }

  /** Call once the cluster has converged. */
  async finish(): Promise<void> {
    const { nodes, leader, trace, site } = this.#cluster
    const waiting = () => nodes.filter(node => node.name !== leader && this.#sessionsOf(node))
    if (!this.#isTracked || waiting().length === 0) return
    await site.run(rejoinMs)
    for (const { name } of waiting())
      trace.violate('waitingClient', `${name} keeps its sessions in the term of ${leader}`)
  }

  /** A new program with `holdAddress` knows nothing of the sessions that a killed one has left. */
  get #isTracked(): boolean {
    const { primaries, faults } = this.#cluster.scenario
    return primaries !== undefined || !faults.some(({ kind }) => kind === 'kill' || kind === 'replay')
  }

  #sessionsOf(node: ClusterNode): Sessions | undefined {
    const sessions = this.#sessions.get(node)
    return sessions && sessions.open > 0 && sessions.openedAt > node.crashedAt ? sessions : undefined
  }

  #judge(node: ClusterNode, sessions: Sessions): void {
    const { nodes, trace, site } = this.#cluster
    const { name, machine, process } = node
    const now = site.clock.now()
    sessions.hasSeenOtherTerm ||= nodes.some(other => other !== node && other.machine.accepts(this.#address))
    const isServed = machine.accepts(this.#address)
    if (isServed && sessions.hasSeenOtherTerm && this.#isTracked)
      trace.violate('staleSession', `${name} resumes its sessions after the term of another host`)

    const isRunning = node.phase === 'ready' && process?.mainThread.isRunning
    if (isServed || !isRunning) sessions.waitingSince = now
    if (now - sessions.waitingSince > maxWaitMs)
      trace.violate('waitingClient', `${name} keeps its sessions for over a minute without a lease`)
    if (node.hasStopped && !node.isRestarting && this.#isTracked)
      trace.violate('waitingClient', `${name} has stopped without resetting its sessions`)
  }

  #connect(node: ClusterNode): void {
    const { scenario, trace, site } = this.#cluster
    if (!node.process) return
    const loopback = platformOf(node.process.options.network)?.loopback as MemoryLoopback
    const now = site.clock.now()
    const sessions = { openedAt: now, open: sessionsPerHost, hasSeenOtherTerm: false, waitingSince: now }
    const onReset = (isSent: boolean): void => {
      sessions.open--
      if (sessions.open === 0) trace.add(`  ${node.name} has reset its sessions`)
      if (mustSurvive(scenario))
        trace.violate('needlessReset', `${node.name} resets the sessions of a healthy primary`)
      if (!isSent && !scenario.closesNodeFirst)
        trace.violate('lostReset', `${node.name} resets a session without the VIP`)
    }
    for (let i = 0; i < sessionsPerHost; i++) loopback.connections.add({ address: this.#address, onReset })
    this.#sessions.set(node, sessions)
  }
}
