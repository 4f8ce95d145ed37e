import {
  type Clock,
  type Counter,
  formatEndpoint,
  type Gauge,
  type Labels,
  type Metrics,
} from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { withFrrK8sNames } from '../frr-k8s-metrics.ts'
import type { RibCounts } from '../rib/adj-rib-out.ts'
import type { SessionCounters } from '../session/status.ts'
import type { PeerSettings } from './peer.ts'

/** Names of the BGP session metrics. MetalLB's names are used where they exist. */
export const metricNames = {
  sessionUp: 'metallb_bgp_session_up',
  announcedPrefixes: 'metallb_bgp_announced_prefixes_total',
  pendingPrefixes: 'metallb_bgp_pending_prefixes_total',
  updatesSent: 'metallb_bgp_updates_total',
  updatesReceived: 'metallb_bgp_updates_total_received',
  opensSent: 'metallb_bgp_opens_sent',
  opensReceived: 'metallb_bgp_opens_received',
  keepalivesSent: 'metallb_bgp_keepalives_sent',
  keepalivesReceived: 'metallb_bgp_keepalives_received',
  notificationsSent: 'metallb_bgp_notifications_sent',
  notificationsReceived: 'carillon_bgp_notifications_received',
  refreshesSent: 'metallb_bgp_route_refresh_sent',
  refreshesReceived: 'carillon_bgp_route_refresh_received',
  messagesSent: 'metallb_bgp_total_sent',
  messagesReceived: 'metallb_bgp_total_received',
  prefixesReceived: 'carillon_bgp_prefixes_received',
  faultyUpdates: 'carillon_bgp_faulty_updates',
  sessionDowns: 'carillon_bgp_session_downs',
  connectionsRefused: 'carillon_bgp_connections_refused',
} as const

const help: Readonly<Record<keyof SessionCounters & keyof typeof metricNames, string>> = {
  updatesSent: 'UPDATE messages sent',
  updatesReceived: 'UPDATE messages received',
  opensSent: 'OPEN messages sent',
  opensReceived: 'OPEN messages received',
  keepalivesSent: 'KEEPALIVE messages sent',
  keepalivesReceived: 'KEEPALIVE messages received',
  notificationsSent: 'NOTIFICATION messages sent',
  notificationsReceived: 'NOTIFICATION messages received',
  refreshesSent: 'ROUTE-REFRESH messages sent',
  refreshesReceived: 'ROUTE-REFRESH messages received',
  messagesSent: 'BGP messages sent',
  messagesReceived: 'BGP messages received',
  prefixesReceived: 'Prefixes announced by the peer',
  faultyUpdates: 'UPDATE messages received with an error that did not reset the session',
}

type CounterName = keyof typeof help

/** The session fields that the metrics read. */
export interface MeasuredSession {
  readonly peer: PeerSettings
  readonly address: string | undefined
  readonly counters: SessionCounters
  readonly routes: { readonly counts: RibCounts }
}

const flushMs = 1000

/** Labels of a session: the peer's endpoint, and the VRF if there is one. */
function labelsOf({ peer, address }: MeasuredSession): Labels {
  const name =
    address === undefined ? (peer.interface as string) : formatEndpoint({ address, port: peer.port })
  return { peer: name, ...(peer.vrf !== undefined && { vrf: peer.vrf }) }
}

/** Copies the counters of sessions to the metrics, once a second while they change. */
export class BgpMetrics {
  readonly #counters: Readonly<Record<CounterName, Counter>>
  readonly #up: Gauge
  readonly #announced: Gauge
  readonly #pending: Gauge
  readonly #downs: Counter
  readonly #refused: Counter
  readonly #reported = new Map<
    MeasuredSession,
    { counters: Partial<Record<CounterName, number>>; labels: Labels }
  >()
  readonly #dirty = new Set<MeasuredSession>()
  #refusals = 0
  readonly #flushes: Debounce

  constructor(registry: Metrics, clock: Clock) {
    const metrics = withFrrK8sNames(registry)
    const labels = ['peer', 'vrf'] as const
    this.#flushes = new Debounce(clock, () => this.flush())
    this.#up = metrics.gauge(metricNames.sessionUp, 'BGP session state (1 is up, 0 is down)', labels)
    this.#announced = metrics.gauge(metricNames.announcedPrefixes, 'Prefixes announced to the peer', labels)
    this.#pending = metrics.gauge(
      metricNames.pendingPrefixes,
      'Prefixes waiting to be announced to the peer',
      labels,
    )
    this.#downs = metrics.counter(metricNames.sessionDowns, 'Times that an established session ended', labels)
    this.#refused = metrics.counter(
      metricNames.connectionsRefused,
      'Connections refused, as they came from no configured peer',
    )
    const names = Object.keys(help) as CounterName[]
    this.#counters = Object.fromEntries(
      names.map(name => [name, metrics.counter(metricNames[name], help[name], labels)]),
    ) as Record<CounterName, Counter>
  }

  open(session: MeasuredSession): void {
    const labels = labelsOf(session)
    this.#reported.set(session, { counters: {}, labels })
    this.#up.set(0, labels)
    this.#begin(labels)
    this.changed(session)
  }

  /** Initializes the counters to 0: Prometheus sees no increase in a series that starts at 1. */
  #begin(labels: Labels): void {
    for (const counter of this.#sessionCounters) counter.inc(labels, 0)
  }

  get #sessionCounters(): readonly Counter[] {
    return [...Object.values(this.#counters), this.#downs]
  }

  up(session: MeasuredSession): void {
    this.#up.set(1, this.#labels(session))
    this.changed(session)
  }

  down(session: MeasuredSession): void {
    const labels = this.#labels(session)
    this.#up.set(0, labels)
    this.#downs.inc(labels)
    this.changed(session)
  }

  refused(): void {
    this.#refusals++
    this.#flushes.within(flushMs)
  }

  /** To be called when a counter of the session has changed. */
  changed(session: MeasuredSession): void {
    if (this.#dirty.has(session) || !this.#reported.has(session)) return
    this.#dirty.add(session)
    this.#flushes.within(flushMs)
  }

  /** The session is closed. */
  close(session: MeasuredSession): void {
    const known = this.#reported.get(session)
    if (!known) return
    this.#report(session)
    this.#reported.delete(session)
    this.#dirty.delete(session)
    this.#end(known.labels)
  }

  /** Removes the series of a session, unless another session, such as its replacement, has the same labels. */
  #end(labels: Labels): void {
    for (const { labels: used } of this.#reported.values())
      if (used.peer === labels.peer && used.vrf === labels.vrf) return
    for (const gauge of [this.#up, this.#announced, this.#pending]) gauge.remove(labels)
    for (const counter of this.#sessionCounters) counter.remove?.(labels)
  }

  flush(): void {
    this.#flushes.cancel()
    for (const session of this.#dirty) this.#report(session)
    this.#dirty.clear()
    if (this.#refusals > 0) this.#refused.inc({}, this.#refusals)
    this.#refusals = 0
  }

  /** Labels of the session. The address of an unnumbered peer is found late, and changes them. */
  #labels(session: MeasuredSession): Labels {
    const known = this.#reported.get(session)
    const labels = labelsOf(session)
    if (!known || known.labels.peer === labels.peer) return labels
    const before = known.labels
    known.labels = labels
    this.#end(before)
    this.#begin(labels)
    return labels
  }

  #report(session: MeasuredSession): void {
    const known = this.#reported.get(session)
    if (!known) return
    const labels = this.#labels(session)
    const { counters } = session
    for (const name of Object.keys(help) as CounterName[]) {
      const by = counters[name] - (known.counters[name] ?? 0)
      if (by > 0) this.#counters[name].inc(labels, by)
      known.counters[name] = counters[name]
    }
    const { announced, pending } = session.routes.counts
    this.#announced.set(announced, labels)
    this.#pending.set(pending, labels)
  }
}
