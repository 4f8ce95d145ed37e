import { RecordingLogger } from '@carillon/runtime/testing'
import { assert, expect, it } from 'vitest'
import { EntryReader } from './entry-reader.ts'
import { ListWarnings } from './list-warnings.ts'

const vip = '192.0.2.53'

it.each([
  [{ bgp: false }, 1],
  [{}, 0],
] as const)('warns once about a check of the VIP itself, unless BGP announces it: %j', (options, count) => {
  const log = new RecordingLogger()
  const warnings = new ListWarnings(log, [])
  const reader = new EntryReader({ layer2: [4], bgp: [4] })
  const setList = (): void => {
    const entry = reader.read(vip, { address: vip, healthCheck: `tcp://${vip}:1`, ...options })
    assert('key' in entry)
    warnings.update(new Map([[vip, entry]]), [])
  }
  setList()
  setList()
  expect(log.lines.filter(({ message }) => message.includes(`a check of the VIP ${vip}`))).toHaveLength(count)
})
