import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import type { InterfaceVip } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { expect, it, vi } from 'vitest'
import { InterfaceVips } from './interface-vips.ts'

const v4 = { address: '203.0.113.2', interface: 'eth1' }
const v6 = { address: '2001:db8::2', interface: 'eth1' }

/** A host that announces every VIP. `nftables.run` decides how a change of the filter ends. */
function host(announcers: readonly object[] = []) {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const calls: string[] = []
  const refusals: unknown[] = []
  const nftables = { run: async (_family: number): Promise<void> => {} }
  const kernel = {
    setAddress: async ({ address }: InterfaceVip, add: boolean) =>
      void calls.push(`${add ? 'add' : 'remove'} ${address}`),
    async setReplyFilter(filtered: readonly InterfaceVip[], family: number) {
      await nftables.run(family)
      calls.push(`filter ${family} [${filtered.map(({ address }) => address)}]`)
    },
  }
  const speaker = {
    announcers,
    events: new EventEmitter(),
    links: [],
    announcementFinder: () => () => [{ status: { via: ['eth1'] } }],
  } as never
  const vips = new InterfaceVips({ clock, log, speaker, kernel, report: all => refusals.push(...all) })
  const after = async (ms: number) => {
    await clock.advanceAsync(ms)
    return calls.splice(0)
  }
  return { vips, nftables, after, log, refusals }
}

it('sets the filter before each renewal of the address, and removes it after the address', async () => {
  const { vips, after } = host()
  vips.set([v4])
  expect(await after(0)).toEqual(['filter 4 [203.0.113.2]', 'add 203.0.113.2'])
  expect(await after(3000)).toEqual(['filter 4 [203.0.113.2]', 'add 203.0.113.2'])
  vips.set([])
  expect(await after(10_000)).toEqual(['remove 203.0.113.2', 'filter 4 []'])
})

it('reports a VIP as pending until its address has been added, so that its routes can wait', async () => {
  const { vips, nftables, after } = host()
  nftables.run = () => new Promise(() => {})
  vips.set([v4])
  await after(49)
  expect([vips.isPending(v4.address), vips.isPending(v6.address)]).toEqual([true, false])
  await after(1)
  expect(vips.isPending(v4.address)).toBe(false)
})

it('repeats the announcement once, as soon as the address of a killed owner has expired', async () => {
  const reannounce = vi.fn()
  const { vips, after } = host([{ speakers: 'one', reannounce }])
  vips.set([v4])
  await after(9999)
  expect(reannounce).toHaveBeenCalledTimes(0)
  await after(1)
  expect(reannounce).toHaveBeenCalledTimes(1)
  await after(200_000)
  expect(reannounce).toHaveBeenCalledTimes(1)
})

it('removes the filter of a family once, while the other family keeps its VIP', async () => {
  const { vips, after } = host()
  vips.set([v4, v6])
  await after(0)
  vips.set([v4])
  expect((await after(200_000)).filter(call => call.startsWith('filter 6'))).toEqual(['filter 6 []'])
})

it("removes another process's filter only for a family without a VIP", async () => {
  const { vips, after } = host()
  vips.set([v4])
  await after(0)
  await Promise.all([vips.removeUnusedFilter(4), vips.removeUnusedFilter(6)])
  expect(await after(0)).toEqual(['filter 4 [203.0.113.2]', 'filter 6 []'])
})

it('leaves nftables alone without a VIP', async () => {
  const { vips, after } = host()
  vips.set([])
  await vips[Symbol.asyncDispose]()
  expect(await after(10_000)).toEqual([])
})

it('adds the address despite a refused filter, and warns once, without a fault', async () => {
  const { vips, nftables, after, log, refusals } = host()
  nftables.run = async family => {
    if (family === 4) throw new Error('ENOTSUP')
  }
  vips.set([v4, v6])
  expect(await after(0)).toEqual(['filter 6 [2001:db8::2]', 'add 203.0.113.2', 'add 2001:db8::2'])
  await after(10_000)
  expect([vips.filterFailure, log.lines.map(({ level }) => level), refusals]).toEqual([
    'ENOTSUP',
    ['warn'],
    [],
  ])

  nftables.run = async () => {}
  await after(3000)
  expect(vips.filterFailure).toBeUndefined()
})

it('adds, renews and removes the address while nftables hangs', async () => {
  const { vips, nftables, after } = host()
  nftables.run = () => new Promise(() => {})
  vips.set([v4])
  expect(await after(50)).toEqual(['add 203.0.113.2'])
  expect(await after(3000)).toEqual(['add 203.0.113.2'])
  expect(vips.filterFailure).toBe('nftables is slow')

  const closed = vips[Symbol.asyncDispose]()
  expect(await after(1000)).toEqual(['remove 203.0.113.2'])
  await closed
})
