import type { NodeReport } from '@carillon/core/unstable'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { encodeReportMessage, limitReport, type ReportMessage, readReportMessage } from './report-message.ts'

const report: NodeReport = {
  version: '1.0.0',
  startedAt: '2026-01-01T00:00:00.000Z',
  configuration: 'valid',
  standing: 'confirmed',
  health: 0,
  load: 0.4,
  cpu: 0.01,
  memory: 70_000_000,
  failures: ['bgp: no'],
  sessions: [
    {
      peer: 'tor-1',
      at: '10.0.0.1',
      state: 'Active',
      since: '2026-01-01T00:00:00.000Z',
      peerAs: 64_512,
      bfd: 'down',
      routes: [3, 2, 1, 0],
      trouble: 'refused',
    },
  ],
}

const sent = (message: ReportMessage): UnknownRecord =>
  JSON.parse(new TextDecoder().decode(encodeReportMessage(message)))

it('round-trips a message', () => {
  const words = [
    { says: 'ask', node: 'node-a' },
    { says: 'report', node: 'node-b', report },
  ] as const
  for (const word of words) expect(readReportMessage(sent(word))).toEqual(word)
})

it('ignores arbitrary input without throwing', () => {
  fc.assert(fc.property(fc.object(), any => readReportMessage(any as UnknownRecord) === undefined))
})

it('rejects a report with a field of the wrong type', () => {
  const paths = [
    ...Object.keys(report).filter(key => key !== 'health'),
    ...Object.keys(report.sessions[0] ?? {})
      .filter(key => !['peerAs', 'bfd', 'trouble'].includes(key))
      .map(key => `sessions.${key}`),
  ]
  for (const path of paths) {
    for (const wrong of [null, { a: 1 }, true, Number.NaN, 'x'.repeat(400)]) {
      const copy = structuredClone(report) as unknown as Record<string, unknown>
      const [first = '', second] = path.split('.')
      if (second === undefined) copy[first] = wrong
      else ((copy.sessions as Record<string, unknown>[])[0] as Record<string, unknown>)[second] = wrong
      expect(
        readReportMessage({ carillon: 1, says: 'report', node: 'n', report: copy }),
        path,
      ).toBeUndefined()
    }
  }
})

it('rejects messages of a later version or without a node name', () => {
  expect(readReportMessage({ carillon: 2, says: 'ask', node: 'n' })).toBeUndefined()
  expect(readReportMessage({ carillon: 1, says: 'ask', node: '' })).toBeUndefined()
})

it('truncates an oversized report, so that peers accept it', () => {
  const long = limitReport({
    ...report,
    failures: Array.from({ length: 40 }, () => 'x'.repeat(1000)),
    sessions: Array.from({ length: 100 }, (_, i) => ({
      ...(report.sessions[0] as (typeof report.sessions)[0]),
      peer: `p${i}`,
      trouble: 'y'.repeat(1000),
    })),
  })
  const word = readReportMessage(sent({ says: 'report', node: 'n', report: long }))
  expect(word).toMatchObject({
    says: 'report',
    report: { failures: { length: 16 }, sessions: { length: 64 } },
  })
})
