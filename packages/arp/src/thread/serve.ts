// Worker-thread side of the announcer. Loaded by `RemoteAnnouncer`.
import type { Advertisement, AnnouncementStatus } from '@carillon/model'
import {
  Channel,
  coalesce,
  forwardingTelemetry,
  type NetworkThreadHost,
  serializeError,
  type ThreadPort,
} from '@carillon/runtime/unstable'
import { Layer2Announcer } from '../announcer.ts'
import { parseOptions } from '../options.ts'
import { arpProtocol, ndpProtocol } from '../protocols.ts'
import { AcceptanceRequests } from './acceptance-requests.ts'
import { ChangeQueue } from './change-queue.ts'
import { type AnnouncerChange, FastFailover } from './fast-failover.ts'
import type {
  AnnouncerProcedures,
  MainThreadProcedures,
  SerializedAddresses,
  SerializedStatus,
} from './procedures.ts'
import { Takeovers } from './takeovers.ts'

const noServices: readonly string[] = []

const listOf = (text: string): readonly string[] => (text === '' ? [] : text.split(' '))

function* advertisementsOf({ interfaces, addresses }: SerializedAddresses): Generator<Advertisement> {
  const options = { interfaces }
  for (const address of listOf(addresses)) yield { address, services: noServices, options }
}

/** Runs one announcer, controlled by the main thread through `port`. */
export function serve(port: ThreadPort, host: NetworkThreadHost): void {
  const { clock, random } = host
  const failover = new FastFailover()
  const takeovers = new Takeovers()
  let announcer: Layer2Announcer | undefined
  /** Undefined if another program makes this host accept the VIPs. */
  let acceptance: AcceptanceRequests | undefined
  let unwatchMembers = (): void => {}
  const statuses: AnnouncementStatus[] = []
  /** The last `askFirst` value from the main thread. */
  let probesFirst = false
  /** Whether gossip reports this node as isolated. The worker learns this slightly before the main thread. */
  let isIsolated = (): boolean => false

  const queue = new ChangeQueue(({ set, removed }) => {
    announcer?.change(set, removed)
    for (const address of removed) {
      acceptance?.release(address)
      // The main thread caches the status of standby addresses too.
      report({ address, state: 'pending', via: [] })
    }
  }, host.defer)
  const apply = (change: AnnouncerChange): void => queue.add(change)

  const updateProbing = (): void => announcer?.askFirst(probesFirst || isIsolated())

  /** Updates probing first: an isolated node must probe before it takes over the addresses of its peers. */
  const onMembersChanged = (alive: ReadonlySet<string> | undefined): void => {
    updateProbing()
    apply(failover.setAliveMembers(alive))
  }

  const sendStatuses = coalesce(() => mainThread.tell('announced', grouped(statuses.splice(0))))
  const report = (status: AnnouncementStatus): void => {
    statuses.push(status)
    sendStatuses()
  }
  const statusChanged = (status: AnnouncementStatus): void => {
    // Local programs must reach the host that this node defers to. Any other VIP is accepted while it is probed for.
    if (status.vip?.name === 'deferring') acceptance?.defer(status.address)
    else acceptance?.request(status.address)
    report(status)
  }

  const onPeerSilent = (peer: string): void => announcer?.probeEarly(failover.standbyFor(peer))

  const onForeignClaim = (address: string): void => {
    const change = failover.concede(address)
    if (change) apply(change)
  }

  const procedures: AnnouncerProcedures = {
    open: async ({ protocol, options, node, module, logLevel, acceptanceId }) => {
      const { log, metrics } = forwardingTelemetry(logLevel, telemetry =>
        mainThread.tell('report', telemetry),
      )
      const network = await host.network(module)
      const context = { node, clock, network, log, metrics, random }
      const isSilent = (address: string): boolean =>
        host.mayBeReplaced.get(node)?.() || host.stalls.has(node, address)
      if (acceptanceId !== undefined) acceptance = new AcceptanceRequests(host.acceptanceOf(acceptanceId))
      const opened = new Layer2Announcer(
        protocol === 'arp' ? arpProtocol : ndpProtocol,
        parseOptions(options),
        context,
        isSilent,
        () => host.runQueueDelay.ms,
        acceptance,
      )
      announcer = opened
      opened.onForeignClaim = onForeignClaim
      opened.onTakenOver = address => takeovers.record(address)
      isIsolated = () => host.standings.get(node)?.() === 'isolated'
      updateProbing()
      opened.events.on('announcement:changed', statusChanged)
      opened.events.on('address:conflict', conflict => mainThread.tell('conflict', conflict))
      opened.events.on('address:acquired', address => mainThread.tell('acquired', address))
      opened.events.on('ability:changed', () => mainThread.tell('abilityChanged', opened.ability()))
      await opened.start()
      await queue.open()
      const { livingMembers, silentPeers } = host
      const unwatchAlive = livingMembers.watch(node, onMembersChanged)
      silentPeers.on(node, onPeerSilent)
      unwatchMembers = () => {
        unwatchAlive()
        silentPeers.off(node, onPeerSilent)
      }
      onMembersChanged(livingMembers.seenBy(node))
    },
    announce: ({ set, removed }) =>
      apply(
        failover.plan(
          set.flatMap(group => [...advertisementsOf(group)]),
          listOf(removed),
        ),
      ),
    standBy: ({ set, removed }) => {
      const expected = set.flatMap(group =>
        Array.from(advertisementsOf(group), advertisement => ({ advertisement, after: group.after ?? '' })),
      )
      apply(failover.standBy(expected, listOf(removed)))
    },
    askFirst: isNeeded => {
      probesFirst = isNeeded
      if (isNeeded) updateProbing()
      // Apply pending withdrawals first, so that disabling the probes does not announce those addresses.
      else queue.whenEmpty(updateProbing)
    },
    prepareShutdown: () => {
      unwatchMembers()
      announcer?.prepareShutdown()
    },
    async ping() {},
    untilTakenOver: addresses => takeovers.until(addresses),
    prepare: async () => announcer?.prepare(),
    // Pending withdrawals come first, so that those addresses are not announced.
    reannounce: () => queue.whenEmpty(() => announcer?.reannounce()),
    recheckConflicts: addresses => announcer?.recheckConflicts(addresses),
    probeForConflicts: addresses => queue.whenEmpty(() => announcer?.probeForConflicts(addresses)),
    resolve: async query => announcer?.resolve(query),
    close: async () => {
      unwatchMembers()
      await announcer?.[Symbol.asyncDispose]()
      announcer = undefined
      acceptance?.close()
    },
  }
  const mainThread = new Channel<MainThreadProcedures>(port, procedures, {
    closed: () => void procedures.close(),
  })
}

/** Groups addresses by status to keep the message small: most addresses have the same status. */
function grouped(statuses: readonly AnnouncementStatus[]): readonly SerializedStatus[] {
  const groups = new Map<string, { status: AnnouncementStatus; addresses: string[] }>()
  for (const status of new Map(statuses.map(latest => [latest.address, latest])).values()) {
    const { state, via, vip, error, address } = status
    // Errors are specific to an address, so they are not grouped.
    const key = error ? address : `${state} ${via.join()} ${JSON.stringify(vip)}`
    const group = groups.get(key)
    if (group) group.addresses.push(address)
    else groups.set(key, { status, addresses: [address] })
  }
  return Array.from(groups.values(), ({ status: { state, via, vip, error }, addresses }) => ({
    state,
    via,
    ...(vip && { vip }),
    error: error && serializeError(error),
    addresses: addresses.join(' '),
  }))
}
