import type { Family } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import { StaleReplyFilter } from './stale-reply-filter.ts'

function host(filters: readonly Family[], addresses: readonly Family[], isLockedElsewhere = false) {
  const withLock = vi.fn(async (action: () => Promise<void>) => {
    if (isLockedElsewhere) throw new Error('another speaker')
    await action()
  })
  const clock = new FakeClock()
  const state = { addresses }
  const calls: string[] = []
  const kernel = {
    filteredFamilies: async () => filters,
    addressFamilies: async () => state.addresses,
    removeAll: async () => void calls.push('addresses and filters'),
  }
  const removeUnused = async (family: Family) => void calls.push(`filter ${family}`)
  const filter = new StaleReplyFilter({ clock, withLock, kernel, removeUnused })
  const after = async (ms: number) => {
    await clock.advanceAsync(ms)
    return calls.splice(0)
  }
  return { filter, state, after, withLock }
}

it('removes the filter of each family once its addresses have gone', async () => {
  const { filter, state, after } = host([4, 6], [6])
  expect(await after(8000)).toEqual(['filter 4'])
  state.addresses = []
  expect(await after(1000)).toEqual(['filter 6'])
  await filter[Symbol.asyncDispose]()
  expect(await after(60_000)).toEqual([])
})

it('removes the addresses and the filter at a stop before the addresses have expired', async () => {
  const { filter, after } = host([4], [4])
  await after(1000)
  await filter[Symbol.asyncDispose]()
  expect(await after(60_000)).toEqual(['addresses and filters'])
})

it('leaves the filter to a process that holds the host lock', async () => {
  const { filter, after, withLock } = host([4], [], true)
  expect(await after(60_000)).toEqual([])
  await filter[Symbol.asyncDispose]()
  expect(withLock).toHaveBeenCalledOnce()
})

it('takes no lock without a filter', async () => {
  const { filter, after, withLock } = host([], [])
  await after(60_000)
  await filter[Symbol.asyncDispose]()
  expect(withLock).not.toHaveBeenCalled()
})
