// When the reply filter is written. That depends on how the kernel reports rules, so several parts run these tests.
import { execFileSync } from 'node:child_process'
import { constants } from 'node:os'
import { interfaceVipKernel, native } from '@carillon/sockets/unstable'
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { Namespace } from './namespace.ts'
import { printGeneration } from './nftables-generation.ts'

const families = [
  { family: 4, table: 'arp carillon-replies-7946', prefix: '10.77.0.' },
  { family: 6, table: 'ip6 carillon-replies-7946', prefix: 'fd77::' },
] as const

/** Declares the tests. They need root, `nft` and `python3`. */
export function testReplyFilterWrites(): void {
  let host: Namespace

  // One namespace for all tests, because starting a program is slow under emulation.
  beforeAll(() => {
    host = new Namespace('replies')
    host.enter()
  })

  afterAll(() => {
    host.leave()
    host.remove()
  })

  const nft = (...args: readonly string[]): string => host.run('nft', ...args)
  const generation = (): number => Number(host.run(...printGeneration))

  /** Replaces the ruleset, as a reload of the firewall does. `nft` cannot read the socket that Node.js passes as stdin. */
  function restore(ruleset: string): void {
    execFileSync('sh', ['-c', 'cat | nft -f -'], { input: `flush ruleset\n${ruleset}` })
  }

  beforeEach(() => void nft('flush ruleset'))

  describe.each(families)('for IPv$family', ({ family, table, prefix }) => {
    const vipOf = (suffix: number, name = 'eth0') => ({ address: `${prefix}${suffix}`, interface: name })
    const vips = [vipOf(100), vipOf(101)]

    /** Each pass has a new object, so that only the kernel can know what was written. */
    const pass = (wanted = vips): Promise<void> => interfaceVipKernel(7946).setReplyFilter(wanted, family)
    const listing = (): string => nft('list', 'ruleset').replace(/ expires \w+/g, '')
    const setElement = (timeout: string): string =>
      nft(`flush set ${table} active; add element ${table} active { 0 ${timeout} }`)

    async function transactionsIn(passes: number, wanted = vips): Promise<number> {
      const before = generation()
      for (let i = 0; i < passes; i++) await pass(wanted)
      return generation() - before
    }

    async function restoreFilterOf(older: typeof vips): Promise<void> {
      await pass(older)
      restore(nft('list', 'ruleset'))
    }

    it('writes a filter of two minutes in the first pass, and nothing in later passes', async () => {
      expect(await transactionsIn(1)).toBe(1)
      expect(listing()).toContain('timeout 2m')
      expect(await transactionsIn(100)).toBe(0)
    })

    it('writes nothing again for rules that need several messages to be listed', async () => {
      const many = Array.from({ length: 200 }, (_, i) => vipOf(i + 1))
      expect(await transactionsIn(5, many)).toBe(1)
    })

    it('writes nothing after a change to another table', async () => {
      await pass()
      nft(`add table ${table}0; add chain ${table}0 replies; add rule ${table}0 replies drop`)
      expect(await transactionsIn(1)).toBe(0)
    })

    it('commits no transaction without a VIP', async () => {
      await pass()
      expect(await transactionsIn(3, [])).toBe(1)
      expect(listing()).toBe('')
    })

    it('keeps an element that has 30 s left', async () => {
      await pass()
      setElement('timeout 30s')
      expect(await transactionsIn(1)).toBe(0)
    })

    it('writes the filter if it cannot be read', async () => {
      await pass()
      // Only queries use `send`; transactions use `sendLater`.
      using _send = vi.spyOn(native().Socket.prototype, 'send').mockReturnValue(-constants.errno.ENOBUFS)
      expect(await transactionsIn(1)).toBe(1)
    })

    const changes: Readonly<Record<string, () => unknown>> = {
      '`flush ruleset`': () => nft('flush ruleset'),
      '`flush table`': () => nft(`flush table ${table}`),
      '`flush chain`': () => nft(`flush chain ${table} replies`),
      '`flush set`': () => nft(`flush set ${table} active`),
      '`delete chain`': () => nft(`flush chain ${table} replies; delete chain ${table} replies`),
      'an inserted rule': () => nft(`insert rule ${table} replies accept`),
      'the table became dormant': () => nft(`add table ${table} { flags dormant; }`),
      'the table became dormant and lost its chain': () => {
        nft(`flush chain ${table} replies; delete chain ${table} replies`)
        nft(`add table ${table} { flags dormant; }`)
      },
      'the element came close to its expiry': () => setElement('timeout 14s'),
      'the element was restored with a longer timeout': () => setElement('timeout 1h'),
      'the element was restored without a timeout': () => setElement(''),
      'the same ruleset was restored': () => restoreFilterOf(vips),
      'a ruleset with another VIP was restored': () => restoreFilterOf([vipOf(100), vipOf(102)]),
      'a ruleset with another interface was restored': () =>
        restoreFilterOf([vipOf(100), vipOf(101, 'eth1')]),
      'a ruleset with fewer VIPs was restored': () => restoreFilterOf([vipOf(100)]),
      // Unlike restored rules, these differ in nothing but the VIP or the interface.
      'an earlier speaker left a filter for another VIP': () => pass([vipOf(100), vipOf(102)]),
      'an earlier speaker left a filter for another interface': () => pass([vipOf(100), vipOf(101, 'eth1')]),
      'an earlier speaker left a filter for more VIPs': () => pass([...vips, vipOf(102)]),
    }

    it.each(Object.entries(changes))('has the right filter one pass after %s', async (_, change) => {
      await pass()
      const expected = listing()
      await change()

      await pass()
      expect(listing()).toBe(expected)
      expect(await transactionsIn(3)).toBe(0)
    })
  })
}
