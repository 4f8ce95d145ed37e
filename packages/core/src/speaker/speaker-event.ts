import type { SilenceReason } from '@carillon/model'

/** An event in the status of a speaker. Dates are ISO 8601. */
export interface SpeakerEvent {
  readonly at: string
  readonly type:
    | 'started'
    | 'configurationApplied'
    | 'configurationRefused'
    | 'sourceFailed'
    | 'nodeDown'
    | 'nodeLeft'
    | 'nodeUp'
    | 'healthCheckFailed'
    | 'healthCheckPassed'
    | 'ownerChanged'
    | 'announced'
    | 'released'
    | 'announcementFailed'
    | 'addressConflict'
    | 'peerUp'
    | 'peerDown'
    | 'announcerFailed'
    | 'silenced'
    | 'unsilenced'
    | 'stoodDown'
    | 'standsAgain'
    | 'manifestsDiffer'
    | 'manifestsAgree'
    | 'spreadingStopped'
    | 'spreadingStarted'
    | 'stickinessStopped'
    | 'stickinessStarted'
    | 'standbyStopped'
    | 'standbyStarted'
    | 'addressUnannounced'
    | 'addressSilent'
    | 'addressMisdirected'
    | 'kernelRefused'
    | 'dsrPathFailed'
    | 'hookFailed'
    | 'faultResolved'
  readonly message: string
  readonly address?: string
  /** The node that went down, left or returned, or whose health check changed. */
  readonly node?: string
  /** Name of the BGPPeer. */
  readonly peer?: string
  readonly services?: readonly string[]
  readonly from?: string
  readonly to?: string
  /** For `ownerChanged`: why the previous owner no longer announces the address. */
  readonly because?: SilenceReason
  /** For `ownerChanged` after the owner failed or left: the approximate downtime in milliseconds. */
  readonly gapMs?: number
  /**
   * For `ownerChanged`: how the previous owner failed. `network`: its link is down, or its announcements fail
   * or do not arrive. Absent if the previous owner did not fail, as in a planned handover.
   */
  readonly failure?: 'nodeDown' | 'healthCheck' | 'network'
  /**
   * For the failure `healthCheck`: the result of the check, if known. For `network`: the link or the VIPs that have failed.
   * For a `stoodDown` or `standsAgain` that accompanies a health check event: the failing result.
   */
  readonly detail?: string
  /** For `ownerChanged`: the sync group, as `namespace/name`. `failure` may concern any of its members. */
  readonly syncGroup?: string
  /** For `ownerChanged`: the number of moves, if the event stands for a whole failover. `services` then has only the first ten. */
  readonly count?: number
}
