import { expect, it } from 'vitest'
import { journalFormat } from './journal-format.ts'
import { textLog } from './text-log.ts'

it('writes every move as one plain line, and rate-limits other lines', () => {
  const written: string[] = []
  const log = textLog({ write: line => written.push(journalFormat(line)), later: () => {} })
  const msg = '192.0.2.1 moved from a to b: a is down'
  for (const fields of [
    { msg, vips: ['192.0.2.1'] },
    { msg: 'address owners changed', takes: 0 },
    { msg: 'announced' },
  ])
    for (let i = 0; i < 20; i++) log.write(JSON.stringify({ level: 'info', takeover: '72f0', ...fields }))
  expect(written).toEqual([
    ...Array(20).fill(`<6>${msg}\n`),
    ...Array(5).fill('<6>announced (takeover=72f0)\n'),
  ])
})
