import { vi } from 'vitest'
import { describeLab } from '../lab/needs.ts'
import { memberlistSource } from './memberlist-peer.ts'

/** A `describe` for tests that run memberlist and serf alongside Carillon. */
export const describeInterop = (title: string, body: () => void): void =>
  describeLab(title, ['serf', 'go', memberlistSource, 'nft', 'tcpdump', 'bridge'], () => {
    // memberlist is slow, and an update that gossip misses arrives only with the next push/pull, within a
    // minute.
    vi.setConfig({ testTimeout: 150_000 })
    body()
  })
