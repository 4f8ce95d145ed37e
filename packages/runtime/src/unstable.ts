/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { isUnicast } from './address.ts'
export { type AddressLike, addressText, isAddressObject } from './address-like.ts'
export { msUntilAligned, setAlignedInterval } from './aligned-interval.ts'
export { checkArgument, isList, refuseText } from './argument-checks.ts'
export { sumWords } from './bytes.ts'
export { ConnectionLimiter, isMarkedUrgent, markUrgent, type Sender } from './connection-limiter.ts'
export { coalesce, cooldownFactor, Debounce } from './debounce.ts'
export { hasEbpfDataPlane } from './ebpf-data-plane.ts'
export { digestOf, headOf } from './election/digest.ts'
export { better, rank } from './election/election.ts'
export { type EnvironmentOptions, withDefaults } from './environment.ts'
export { countDown, type Deadline, type Fence, fencedMs } from './fence.ts'
export { signalOfHost } from './host-signal.ts'
export {
  type InterfaceVip,
  type InterfaceVipKernel,
  interfaceVipGoneMs,
  interfaceVipSeconds,
  replyFilterMs,
  replyFilterRenewalMs,
} from './interface-vips.ts'
export { dnsLookup, isNegativeAnswer, type JoinTarget, parseJoinTarget } from './join-target.ts'
export { checkKnownOptions, checkSwitch } from './known-options.ts'
export { layer2RecipeOf, withLayer2Recipe } from './layer2-recipe.ts'
export { localAddressFor } from './local-address.ts'
export { toLogger } from './logger.ts'
export type {
  AddressRoutes,
  ArpSettings,
  ArpSettingsFile,
  LocalRoutes,
  Loopback,
  LoopbackChange,
  MarkedAddress,
} from './loopback.ts'
export { drive, type Effect, type Machine, type Step, type TimerEvent } from './machine.ts'
export { egressDevice, globalAddress, hostOnlyInterfaces, isHostOnly, mainAddress } from './main-address.ts'
export { isAliveMember } from './membership.ts'
export { moduleFile } from './module-file.ts'
export { isOverLoopback, isOwnHost } from './own-host.ts'
export { platformOf, uptimeMsOf } from './platform.ts'
export {
  answerReasons,
  type ForwardingSign,
  forwardingSigns,
  isDeclined,
  isForwardingSign,
  isIsolatedReason,
  isKernelRefusalReason,
  isolatedReason,
  kernelRefusalReason,
  missingCapabilityIn,
  signOf,
} from './published-reasons.ts'
export { RegistryMetric, toMetrics } from './registry-metrics.ts'
export { type RouteRetention, routeConvergenceMs } from './route-retention.ts'
export { type Sleep, sleep, within } from './sleep.ts'
export { isVipOn, type SourcePinning, sourcePinningOf, type VipLookup } from './source-pinning.ts'
export {
  findSettingConflict,
  type SpeakerSetting,
  type SpeakerSettingName,
  type SpeakerSettingValues,
  speakerSettingRows,
  speakerSettings,
} from './speaker-settings.ts'
export { areInOneSubnet } from './subnet.ts'
export { MemoryLoopback } from './testing/machine/loopback.ts'
export { defaultLink } from './testing/memory-network/link.ts'
export { Acceptance } from './thread/acceptance.ts'
export {
  Channel,
  deserializeError,
  type SerializedError,
  serializeError,
  type ThreadPort,
} from './thread/channel.ts'
export {
  openWorkerChannel,
  preloadVipModules,
  startNetworkWorker,
  threadModule,
  vipThreadModule,
} from './thread/network-worker.ts'
export { shareDeadlines } from './thread/quorum-lease-guard.ts'
export { raisePriority } from './thread/realtime-priority.ts'
export { RunQueueDelay } from './thread/run-queue-delay.ts'
export { guardAgainstStalls } from './thread/stall-guard.ts'
export { StallWatchdog } from './thread/stall-watchdog.ts'
export { forwardingTelemetry, minLogLevel, type Telemetry, writeTelemetry } from './thread/telemetry.ts'
export { type ThreadConnector, threadConnector } from './thread/thread-connector.ts'
export { workerEnvironment } from './thread/worker-environment.ts'
export type { NetworkThreadHost } from './thread/worker-module.ts'
export { TimerQueue } from './timer-queue.ts'
export { Timers } from './timers.ts'
export { toAdvertisements } from './to-advertisement.ts'
export { assertNoFieldsLeft } from './util/assert-no-fields-left.ts'
export { type BackOffOptions, backOffMs, retryBackOff } from './util/back-off.ts'
export { basicAuthorization } from './util/basic-authorization.ts'
export { byName, type NamespacedName } from './util/by-name.ts'
export { CompactMultiMap } from './util/compact-multi-map.ts'
export { compareText } from './util/compare-text.ts'
export { copyPlain } from './util/copy-plain.ts'
export { definedFields } from './util/defined-fields.ts'
export { hashOf, mix } from './util/hash.ts'
export { Interner } from './util/interner.ts'
export { IntervalSet } from './util/interval-set.ts'
export { listed } from './util/listed.ts'
export { diffLists, sameList } from './util/lists.ts'
export { lowerBound } from './util/lower-bound.ts'
export { nearest, onlyNearest } from './util/nearest.ts'
export { objectKey } from './util/object-key.ts'
export { isCount, isRecord, parseRecord, type UnknownRecord } from './util/record.ts'
export { redactUrl, redactUrlsIn } from './util/redact-url.ts'
export { differingElements, sameMap, sameSet } from './util/same-set.ts'
export { sortedIndexOf, withItems } from './util/sorted-list.ts'
export { truncate } from './util/truncate.ts'
export { whyUnreadable } from './util/unreadable.ts'
export { type ChangeTracking, changedKeys, VersionedMap } from './util/versioned-map.ts'
export { describeVip, holdsVip, type VipStatus } from './vip-status.ts'
