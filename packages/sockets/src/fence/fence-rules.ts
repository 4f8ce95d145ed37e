import { parseAddress } from '@carillon/runtime'
import { type Deadline, fencedMs } from '@carillon/runtime/unstable'
import { linux } from '../linux.ts'
import { u32 } from '../netlink/attributes.ts'
import * as nft from '../netlink/nftables.ts'

/** RTN_LOCAL */
const local = u32(2)

/** The kernel rounds timeouts down to its tick, and takes 0 for no timeout. */
const maxTickMs = 10

/**
 * The transactions of a fence. Packets from and to its addresses pass through this chain while the addresses are local:
 *
 * ```text
 * meta nfproto @granted meta time < NOT_AFTER accept
 * meta nfproto @fenced drop
 * ```
 *
 * Each set has one element, which serves as a timer. The hooks precede DNAT and follow SNAT, so they cover containers too.
 */
export class FenceRules {
  readonly table: nft.Table
  readonly #first: Uint8Array
  readonly #last: Uint8Array
  readonly #isIPv4: boolean
  readonly #family: Uint8Array

  constructor(addresses: readonly string[], mark: number) {
    const [first = ''] = addresses
    this.table = new nft.Table(`carillon-lease-${mark}-${first.replaceAll(':', '_')}`)
    this.#first = parseAddress(first)
    this.#last = parseAddress(addresses.at(-1) ?? '')
    this.#isIPv4 = this.#first.length === 4
    this.#family = Uint8Array.of(this.#isIPv4 ? linux.AF_INET : linux.AF_INET6)
  }

  /** Creates the table. `renew` must follow in the same transaction. */
  create(): readonly nft.Command[] {
    const { table } = this
    return [
      table.create(),
      table.addTimedSet('granted', 1),
      table.addTimedSet('fenced', 2),
      table.addChain('lease'),
      table.addChain('prerouting', nft.hooks.prerouting, -300),
      table.addChain('output', nft.hooks.output, -300),
      table.addChain('postrouting', nft.hooks.postrouting, 300),
      table.addRule('prerouting', ...this.#match('daddr', '=='), nft.jump('lease')),
      table.addRule('output', ...this.#match('daddr', '=='), nft.jump('lease')),
      table.addRule('postrouting', ...this.#match('saddr', '=='), nft.jump('lease')),
      // An IPv6 connection keeps sending after its address is removed, and would deliver the replies that the fence has dropped.
      table.addRule('output', ...this.#match('saddr', '!='), nft.drop),
    ]
  }

  /** Fails with `ENOENT` unless the table exists and is a fence. */
  renew({ timeoutMs, notAfter }: Deadline): readonly nft.Command[] {
    const { table } = this
    const isInTime = [
      ...nft.loadTime,
      nft.compare('<', nft.bigEndian(BigInt(Math.floor(notAfter)) * 1_000_000n)),
    ]
    return [
      ...this.#clear(),
      ...(timeoutMs >= maxTickMs ? [table.addElement('granted', this.#family, timeoutMs)] : []),
      table.addElement('fenced', this.#family, timeoutMs + fencedMs),
      table.addRule('lease', nft.loadFamily, nft.isIn('granted'), ...isInTime, nft.accept),
      table.addRule('lease', nft.loadFamily, nft.isIn('fenced'), nft.drop),
    ]
  }

  /** Deletes the table. Fails with `ENOENT` as `renew` does. */
  delete(): readonly nft.Command[] {
    return [...this.#clear(), this.table.delete()]
  }

  /** Leaves only the rule that silences old IPv6 connections, which is harmless. */
  remove(): readonly nft.Command[] {
    return this.#isIPv4 ? this.delete() : this.#clear()
  }

  #clear(): readonly nft.Command[] {
    return [this.table.flushChain('lease'), this.table.flushSet('granted'), this.table.flushSet('fenced')]
  }

  /** `ip daddr FIRST-LAST fib daddr type == local`, or its variants. */
  #match(field: 'saddr' | 'daddr', isLocal: '==' | '!='): readonly nft.Fields[] {
    const { length } = this.#first
    return [
      nft.loadFamily,
      nft.compare('==', this.#family),
      nft.loadHeader((this.#isIPv4 ? 12 : 8) + (field === 'daddr' ? length : 0), length),
      nft.compare('>=', this.#first),
      nft.compare('<=', this.#last),
      nft.loadAddressType(field),
      nft.compare(isLocal, local),
    ]
  }
}
