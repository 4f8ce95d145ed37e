import type {
  DirectReturnStatus,
  EgressStatus,
  LeaseStatus,
  ServiceStatus,
  Speaker,
  SpeakerStatus,
} from '@carillon/core'
import type { Drift } from '@carillon/host'
import { systemClock } from '@carillon/runtime'
import type { RouteFailures } from '@carillon/speaker/unstable'
import type { Feed } from '../dashboard/feed.ts'
import type { SourceFailure } from '../source-failure.ts'

/** The content that a process serves over HTTP. */
export interface Served {
  /** For /readyz. */
  readiness(): { readonly ready: boolean; readonly [detail: string]: unknown }
  /**
   * For /api/v1/status, as JSON, or a promise of that.
   *
   * @param of restricts it to a Service or address
   */
  status(of?: string): unknown
  /** The dashboard's event feed; absent if the process has no dashboard. */
  readonly feed?: Feed
}

/** Converts a monotonic timestamp to a date, using the current wall clock. */
const dateOf = (at: number): string => new Date(Date.now() - systemClock.now() + at).toISOString()

/** The host's part of the status. */
export interface HostStatus {
  /** The active gossip settings, for `doctor`. A secret appears only as its path. */
  readonly settings?: {
    readonly bind: string
    readonly peers: readonly string[]
    readonly keyFile: string | undefined
    readonly label: string | undefined
    readonly hasFile: boolean
  }
  /** Egress IPs of Pods. */
  readonly egress?: readonly EgressStatus[]
  readonly directReturn?: readonly DirectReturnStatus[]
  /** Kernel state that other programs removed. */
  readonly losses?: readonly Drift[]
  /** The VIPs that their owner also has on their interface. */
  readonly onInterface?: readonly string[]
  /** Why this host's kernel answers ARP or NDP for such a VIP too. */
  readonly replyFilterFailure?: string | undefined
  /** DHCP leases. */
  readonly leases?: readonly LeaseStatus[]
  /** Adds the hints that depend on the host's settings. */
  readonly withHints?: (services: readonly ServiceStatus[]) => readonly ServiceStatus[]
  /** An outage of the API server. */
  readonly sourceFailure?: SourceFailure | undefined
}

/** The content that a speaker serves. */
export interface SpeakerServed extends Served {
  status(of?: string): Promise<SpeakerStatus>
}

/**
 * Builds the HTTP content of a speaker.
 *
 * @param extraReadiness adds fields to /readyz, and may replace `ready`
 * @param failures corrects the status of selected Services
 * @param host adds fields to the status
 */
export function servedBy(
  speaker: Speaker,
  extraReadiness: () => object = () => ({}),
  feed?: Feed,
  failures?: RouteFailures,
  host: () => HostStatus = () => ({}),
): SpeakerServed {
  return {
    readiness: () => ({
      ready: speaker.ready,
      configuration: speaker.configuration,
      problems: speaker.problems.filter(problem => problem.severity === 'error'),
      announcers: speaker.failures(),
      obstacles: speaker.obstacles(),
      ...extraReadiness(),
    }),
    status: async of => {
      const {
        egress = [],
        directReturn = [],
        losses = [],
        leases = [],
        onInterface = [],
        replyFilterFailure,
        sourceFailure,
        settings,
        withHints,
      } = host()
      const restored = losses.map(({ at, ...loss }) => ({ ...loss, at: dateOf(at) }))
      const own = speaker.status(of)
      const status = {
        ...own,
        ...(withHints && { services: withHints(own.services) }),
        ...(speaker.ranksRoutes && { ranksRoutes: true }),
        ...(egress.length > 0 && { egress }),
        ...(directReturn.length > 0 && { directReturn }),
        ...(restored.length > 0 && { restored }),
        ...(leases.length > 0 && { leases }),
        ...(onInterface.length > 0 && { onInterface }),
        ...(replyFilterFailure && { replyFilterFailure }),
        ...(sourceFailure && { sourceFailure }),
        ...(settings && { settings }),
      }
      return of === undefined || !failures
        ? status
        : { ...status, services: await failures.correct(status.services) }
    },
    ...(feed && { feed }),
  }
}
