/**
 * The web dashboard of a speaker: a live view of the whole cluster. It loads nothing from other hosts.
 *
 * @packageDocumentation
 */

export type { NodeReport, SessionReport } from '@carillon/core/unstable'
export type {
  AddressHolders,
  AddressRow,
  Alert,
  BeatEvent,
  Candidate,
  ExplanationResponse,
  FailoverOrderResponse,
  LastMove,
  NodeRow,
  NotAnnouncedReason,
  Parts,
  PartsEvent,
  PoolRow,
  RowsEvent,
  SessionRow,
  SpeakerInfo,
  TimelineEntry,
  Totals,
} from './api.ts'
export { contentSecurityPolicy, type PageFile, type PageFileName, pageFile, pageFileNames } from './files.ts'
