import type { NodeReport, SessionReport } from '@carillon/core/unstable'
import { encodeMessage } from '@carillon/core/unstable'
import { definedFields, isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { isText, messageVersion, truncateText } from './message-format.ts'

/**
 * Messages that let every speaker show the whole cluster: `ask` requests a report from every speaker while a
 * dashboard is open, and `report` is the response. MetalLB's speakers ignore both.
 */
export type ReportMessage =
  | { readonly says: 'ask'; readonly node: string }
  | { readonly says: 'report'; readonly node: string; readonly report: NodeReport }

const maxSessions = 64
const maxFailures = 16

/** Encodes a message for gossip. */
export const encodeReportMessage = (message: ReportMessage): Uint8Array =>
  encodeMessage({ carillon: messageVersion, ...message })

const isName = (value: unknown): value is string => isText(value) && value !== '' && value.length <= 253
const isNumber = (value: unknown): value is number =>
  typeof value === 'number' && Number.isFinite(value) && value >= 0
const isDate = (value: unknown): value is string => isText(value) && !Number.isNaN(Date.parse(value))
const isOneOf = <T extends string>(value: unknown, ...words: readonly T[]): value is T =>
  (words as readonly unknown[]).includes(value)
const maybe = <T>(value: unknown, check: (value: unknown) => value is T): value is T | undefined =>
  value === undefined || check(value)

function readSession(value: unknown): SessionReport | undefined {
  if (!isRecord(value)) return undefined
  const { peer, at, state, since, peerAs, bfd, routes, trouble } = value
  if (!isName(peer) || !isText(at) || !isText(state) || !isDate(since)) return undefined
  if (!Array.isArray(routes) || routes.length !== 4 || !routes.every(isNumber)) return undefined
  if (!maybe(peerAs, isNumber) || !maybe(bfd, isText) || !maybe(trouble, isText)) return undefined
  return {
    peer,
    at,
    state,
    since,
    routes: routes as unknown as SessionReport['routes'],
    ...definedFields({ peerAs, bfd, trouble }),
  }
}

function readReport(value: unknown): NodeReport | undefined {
  if (!isRecord(value)) return undefined
  const { version, startedAt, configuration, standing, health, load, cpu, memory, failures, sessions } = value
  if (!isText(version) || !isDate(startedAt)) return undefined
  if (!isOneOf(configuration, 'loading', 'valid', 'stale', 'invalid')) return undefined
  if (!isOneOf(standing, 'confirmed', 'paused', 'isolated')) return undefined
  if (!maybe(health, isNumber) || !isNumber(load) || !isNumber(cpu) || !isNumber(memory)) return undefined
  if (!Array.isArray(failures) || failures.length > maxFailures || !failures.every(isText)) return undefined
  if (!Array.isArray(sessions) || sessions.length > maxSessions) return undefined
  const read = sessions.flatMap(session => readSession(session) ?? [])
  if (read.length !== sessions.length) return undefined
  return {
    version,
    startedAt,
    configuration,
    standing,
    ...definedFields({ health }),
    load,
    cpu,
    memory,
    failures,
    sessions: read,
  }
}

/** Returns undefined for a malformed message. */
export function readReportMessage(value: UnknownRecord): ReportMessage | undefined {
  if (value.carillon !== messageVersion || !isName(value.node)) return undefined
  const { says, node } = value
  if (says === 'ask') return { says, node }
  const report = says === 'report' ? readReport(value.report) : undefined
  return report && { says: 'report', node, report }
}

/** Cuts a report to the limits of `readReportMessage`. */
export function limitReport(report: NodeReport): NodeReport {
  return {
    ...report,
    failures: report.failures.slice(0, maxFailures).map(truncateText),
    sessions: report.sessions.slice(0, maxSessions).map(session => ({
      ...session,
      at: truncateText(session.at),
      ...(session.trouble === undefined ? {} : { trouble: truncateText(session.trouble) }),
    })),
  }
}
