import { afterEach, describe, it, vi } from 'vitest'
import { arpRows } from './arp-rows.ts'
import { bgpRows } from './bgp-rows.ts'
import { coreRows } from './core-rows.ts'
import { gossipRows } from './gossip-rows.ts'
import { libraryRows } from './library-rows.ts'
import type { Row } from './row.ts'

const rows: readonly Row[] = [...arpRows, ...bgpRows, ...coreRows, ...gossipRows, ...libraryRows]

afterEach(() => {
  vi.restoreAllMocks()
})

describe('a mistake of plain JavaScript works as meant, or is reported with the name of the argument', () => {
  for (const { call, mistake, check } of rows) it(`${call}: ${mistake}`, () => check())
})
