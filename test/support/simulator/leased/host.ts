import { joinVoters } from '@carillon/cli/unstable'
import { noMetrics } from '@carillon/core'
import { type HealthProbe, HostHealth } from '@carillon/host'
import { defaultTiming } from '@carillon/host/unstable'
import { sleep } from '@carillon/runtime/unstable'
import { addressResources, type QuorumGroup, QuorumLeases } from '@carillon/speaker/unstable'
import type { Deployment, NodeInputs } from '../deployment.ts'
import { nameOf } from '../scenario.ts'
import type { Environment } from '../site/node.ts'
import { daemon, gossipPort } from '../site/programs.ts'
import type { LeasedContext } from './primary.ts'

/** The check of the Patroni guide. */
const url = 'http://127.0.0.1:8008/primary'
export const periodMs = 250

/** The time that a source takes to pass on a reload. */
const readMs = 300

/** `carillon run` with `lease: true`, in front of a database. */
export async function deployLeasedHost(
  context: LeasedContext,
  inputs: NodeInputs,
  environment: Environment,
): Promise<Deployment> {
  const { nodes, vips, leaseMs = 0, primaries = 1, closesNodeFirst } = context.scenario
  const [address = ''] = vips
  const { name, peers, ...process } = environment
  const { clock } = process
  const log = context.trace.logger(name)
  const voters = Array.from({ length: nodes }, (_, i) => nameOf(i + 1))
  const leases = new QuorumLeases(
    { ...process, node: name, log, metrics: noMetrics },
    gossipPort,
    inputs.terms,
  )

  async function ask(): ReturnType<HealthProbe> {
    if (inputs.unanswered > 0) return `${url} refuses connections`
    const isPrimary = voters.indexOf(name) < primaries && inputs.unhealthy === 0
    return isPrimary ? undefined : { message: `${url} answers 503`, isAnswer: true }
  }
  const check = { ...defaultTiming(periodMs / 1000), isStrict: true, ask }
  const health = new HostHealth({ clock, checks: [leases.adapt(check, address), leases.checkFor(address)] })

  // The fault `edit` removes the VIP from the file.
  const listed = (): readonly string[] => (inputs.edited > 0 ? [] : [address])
  const manifests = () =>
    addressResources(listed().map(address => ({ address, name: 'db', policy: { layer2: {} } })))
  const firstManifests = manifests()
  leases.replace(listed())

  const gossip = { bind: { address: '0.0.0.0', port: gossipPort }, join: peers, profile: 'fast' } as const
  const group = await joinVoters(name, { voters, leaseMs }, gossip, { ...process, log })
  const { lead } = group
  const observed: QuorumGroup['lead'] = (task, run, options) =>
    lead(
      task,
      term => {
        context.onTerm(name)
        return run(term)
      },
      options,
    )
  group.lead = observed

  const {
    node,
    source,
    holds,
    ready: started,
  } = await daemon(environment, firstManifests, {
    log,
    health,
    accept: { how: 'local', leased: leases.addresses },
    barred: () => leases.barred,
    leasedVips: () => leases.state,
    isDrained: () => inputs.drained > 0,
  })

  function reload(): void {
    const endOld = leases.replace(listed())
    const next = manifests()
    endOld(sleep(clock, readMs).then(() => source.set(next)))
  }

  const ready = started.then(() => {
    leases.follow({ node, health, group, voters, leaseMs })
    // The file may have changed during the start.
    reload()
  })
  return {
    ready,
    holds,
    async close({ restart = false } = {}) {
      await ready
      await node.drainRoutes({ restart })
      const closing = closesNodeFirst ? node.close() : undefined
      await leases.close({ restart }, () => closing ?? node.close())
      await group.leave()
    },
    configure: () => void ready.then(reload),
    owner: () => node.speaker.plan?.addresses.get(address)?.node,
    verdict: () => node.speaker.verdicts.get(address),
    history: () => [],
  }
}
