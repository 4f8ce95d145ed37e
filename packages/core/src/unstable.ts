/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { dhcpLeaseStatus } from './dhcp/dhcp-lease-status.ts'
export { isMemberMac, mayBeNodeMac } from './dhcp/peer-macs.ts'
export { type Outgoing, PeerDelivery } from './peer-delivery.ts'
export { screenedFilesOnDisk } from './source/disk.ts'
export { inCluster } from './source/in-cluster.ts'
export { informersOf } from './source/informer-revisions.ts'
export { unusedPaths } from './source/input.ts'
export { locate } from './source/locate.ts'
export { ManifestReader } from './source/manifest.ts'
export { readObjectsOnce } from './source/read-objects.ts'
export type { CompiledList, ListContext, SourceList } from './source/source.ts'
export { documentsIn } from './source/text/documents.ts'
export { excerpt } from './source/text/excerpt.ts'
export { placeOfField } from './source/text/field-place.ts'
export { readDocument } from './source/text/read-document.ts'
export { yamlLoader } from './source/text/yaml-loader.ts'
export { checkFactory, createAnnouncer } from './speaker/announcers/create-announcer.ts'
export { handoversBySpeaker } from './speaker/announcers/handovers.ts'
export { claimsForOneOwner } from './speaker/announcers/single-owner-mark.ts'
export type { PlanRecord } from './speaker/election/reconciler.ts'
export { faultKey } from './speaker/fault-message.ts'
export { hasSign } from './speaker/forwarding-signs.ts'
export { itemTexts } from './speaker/inputs/election-config/election-config.ts'
export { digestOfItems, ItemSum } from './speaker/inputs/election-config/item-sum.ts'
export { type LeasedVips, missingVotersAdvice } from './speaker/leased-vips.ts'
export { type Messages, operatorMessages } from './speaker/messages.ts'
export type { RankStore, StoredRanks } from './speaker/rank-store.ts'
export { ConfigTracker } from './speaker/reports/config-tracker.ts'
export { repeatsHealthEvent } from './speaker/reports/health-report.ts'
export { mergeMoves } from './speaker/reports/merged-moves.ts'
export { type LocalOutcome, withoutFailedRepeats } from './speaker/reports/outcomes/local-outcome.ts'
export { type Outcome, severity } from './speaker/reports/outcomes/outcome.ts'
export { describeFailure } from './speaker/reports/owner-failure.ts'
export { type NodeReport, peerAddress, type SessionReport } from './speaker/reports/peer-report.ts'
export { PoolGauges } from './speaker/reports/pool-gauges.ts'
export {
  findServiceMistakes,
  mistakeVerdict,
  type ServiceMistake,
  subnetsIn,
} from './speaker/reports/verdicts/service-mistakes.ts'
export { verdictSeverity, worstVerdict } from './speaker/reports/verdicts/vip-verdict.ts'
export { encodeMessage, SpeakerMessages } from './speaker-messages.ts'
