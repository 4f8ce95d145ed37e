/**
 * Released exports that Carillon's own packages share. The list is frozen: new shared code goes into `@carillon/core/unstable`.
 * It repeats the values of the main entry point that protocols need, because loading the latter costs each thread 180 ms and 16 MB.
 *
 * @packageDocumentation
 */

export { annotationOf, decodeNodeMetadata as decodeCandidacy, rangesHave } from '@carillon/model'
export type { SnapshotList } from '@carillon/model/unstable'
export {
  addressCountOf,
  addressesFromAnnotation,
  annotationDomains,
  chosenEndpoints,
  directReturnOf,
  type Examined,
  examine,
  explainRanking as explainStandings,
  hasEgress,
  hasNodePortCheck,
  hostOf,
  isFromPool,
  LocalPrefixTracker as OwnPrefixes,
  type LostAddresses,
  lostAddresses,
  mayBeUnread,
  mergePrefixes,
  missing,
  nearest,
  onlyNearest,
  type PasswordText,
  type Prefixes,
  parseSourceRange,
  poolOf,
  poolsHave,
  prefixAnnotation,
  prefixesInUse,
  prefixOf,
  readPassword,
  roleOf,
  serviceOf,
  sharingKeyOf,
  unannouncedPools,
} from '@carillon/model/unstable'
export {
  type AddressBytes,
  CarillonError,
  canonicalAddress,
  compareAddresses,
  drive,
  type Family,
  familyOf,
  formatAddress,
  formatEndpoint,
  formatMac,
  maskAddress,
  noMetrics,
  parseAddress,
  Reader,
  silentLogger,
  systemClock,
  tryParseAddress,
  tryParseDuration,
  tryParseMac,
  unmap,
  Writer,
} from '@carillon/runtime'
export type { AliveMembers as LivingMembers, NetworkWorkerHost as WireHost } from '@carillon/runtime/unstable'
export {
  areInOneSubnet,
  assertNoFieldsLeft as allRead,
  type BackOffOptions,
  backOffMs,
  byName,
  Channel,
  compareText,
  cooldownFactor as restFactor,
  Debounce,
  deserializeError as postedError,
  diffLists,
  forwardingTelemetry as postedTelemetry,
  globalAddress,
  hashOf,
  hostOnlyInterfaces,
  Interner as Shared,
  isCount,
  isHostOnly,
  isRecord,
  type ListChanges,
  listed,
  lowerBound,
  mainAddress,
  managePriority,
  minLogLevel as leastLevel,
  mix,
  moduleFile,
  msUntilAligned as untilWhole,
  type NamespacedName,
  objectKey,
  openWorkerChannel as openWireChannel,
  type Procedures,
  parseRecord,
  type SerializedError as PostedError,
  sameList,
  serializeError as postableError,
  setAlignedInterval as atWholeIntervals,
  startNetworkWorker as prepareWireThread,
  sumWords,
  type Telemetry,
  threadModule,
  truncate as cutOff,
  type UnknownRecord,
  whyUnreadable,
  writeTelemetry,
} from '@carillon/runtime/unstable'
export { inCluster } from './source/in-cluster.ts'
export { unusedPaths } from './source/input.ts'
export { locate } from './source/locate.ts'
export { readFileOnce } from './source/manifest.ts'
export { readObjectsOnce } from './source/read-objects.ts'
export { excerpt } from './source/text/excerpt.ts'
export { readDocument } from './source/text/read-document.ts'
export { readPlainYaml } from './source/text/read-plain-yaml.ts'
export { faultKey } from './speaker/fault-message.ts'
export { type ConfigChange, ConfigTracker } from './speaker/reports/config-tracker.ts'
export { encodeMessage, SpeakerMessages } from './speaker-messages.ts'
