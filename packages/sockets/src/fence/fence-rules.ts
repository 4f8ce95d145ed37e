import { parseAddress } from '@carillon/runtime'
import { fencedMs, hashOf } from '@carillon/runtime/unstable'
import { linux } from '../linux.ts'
import { u32 } from '../netlink/attributes.ts'
import * as nft from '../netlink/nftables.ts'
import { type Slot, slotTimeoutsMs } from './slots.ts'

/** RTN_LOCAL */
const local = u32(2)
const IPS_DST_NAT = 32
const TCP_RST = 4

/** The destination port of a command to the chain `renew`. The port of `arm` is raised by the index of its timeout. */
export const commandPorts = { confirm: 1, revoke: 2, arm: 100 } as const

const longestSlotMs = Math.max(...slotTimeoutsMs)

/**
 * What the rules do for a connection that DNAT has redirected, once its address has left this host. Older kernels refuse the
 * better ones: a reset in `prerouting` needs Linux 5.11, and both need `nft_ct`.
 */
export const natTreatments = ['reset', 'drop', 'none'] as const

const isTcp = [nft.loadProtocol, nft.compare('==', Uint8Array.of(linux.IPPROTO_TCP))]
const isReset = [
  ...isTcp,
  nft.loadTransport(13, 1),
  nft.bitwise(Uint8Array.of(TCP_RST)),
  nft.compare('!=', Uint8Array.of(0)),
]
const isRedirected = (direction: 'original' | 'reply'): readonly nft.Fields[] => [
  nft.loadConnection('direction'),
  nft.compare('==', Uint8Array.of(direction === 'original' ? 0 : 1)),
  nft.loadConnection('status'),
  nft.bitwise(u32(IPS_DST_NAT)),
  nft.compare('!=', u32(0)),
]

/**
 * The table of a fence. While its addresses are local, their packets pass through this chain, before DNAT and after SNAT:
 *
 * ```text
 * 0 @granted 0 @confirmed accept
 * 1 @granted 1 @confirmed accept
 * 0 @fenced drop
 * ```
 *
 * The elements are timers; see `Slots`. Datagrams with the fence's packet mark change them in the chain `renew`, which takes no
 * lock and is no transaction. Setting a packet mark needs CAP_NET_ADMIN.
 */
export class FenceRules {
  readonly table: nft.Table
  /** The packet mark of commands for slot 0. Slot 1 has the next number. */
  readonly commandMark: number
  readonly isIPv4: boolean
  readonly #first: Uint8Array
  readonly #last: Uint8Array

  constructor(addresses: readonly string[], mark: number) {
    const [first = ''] = addresses
    this.table = new nft.Table(`carillon-lease-${mark}-${first.replaceAll(':', '_')}`)
    this.commandMark = ((hashOf(this.table.name) | 0xc000_0000) & ~1) >>> 0
    this.#first = parseAddress(first)
    this.#last = parseAddress(addresses.at(-1) ?? '')
    this.isIPv4 = this.#first.length === 4
  }

  /** Creates the table, with the fence closed. */
  create(natTreatment: (typeof natTreatments)[number]): readonly nft.Command[] {
    const { table } = this
    const isOpen = (slot: number): readonly nft.Fields[] =>
      ['granted', 'confirmed'].flatMap(set => [...nft.loadMark(0, slot), nft.isIn(set)])
    return [
      table.create(),
      ...['granted', 'confirmed', 'fenced'].map((set, i) => table.addTimedSet(set, i + 1)),
      table.addElement('fenced', u32(0), longestSlotMs + fencedMs),
      table.addChain('lease'),
      ...[0, 1].map(slot => table.addRule('lease', ...isOpen(slot), nft.accept)),
      table.addRule('lease', ...nft.loadMark(0), nft.isIn('fenced'), nft.drop),
      ...this.#renewal(),
      table.addChain('prerouting', nft.hooks.prerouting, -300),
      table.addChain('output', nft.hooks.output, -300),
      table.addChain('postrouting', nft.hooks.postrouting, 300),
      // A reset carries no data, and tells a client that it has to reconnect.
      ...['output', 'postrouting'].map(chain => table.addRule(chain, ...isReset, nft.accept)),
      table.addRule('prerouting', ...this.#match('daddr', '=='), nft.jump('lease')),
      table.addRule('output', ...this.#match('daddr', '=='), nft.jump('lease')),
      table.addRule('postrouting', ...this.#match('saddr', '=='), nft.jump('lease')),
      // An IPv6 connection keeps sending after its address is removed, and would deliver the replies that the fence has dropped.
      table.addRule('output', ...this.#match('saddr', '!='), nft.drop),
      ...(natTreatment === 'none' ? [] : this.#redirected(natTreatment === 'reset')),
    ]
  }

  /** Finds the running timer of a slot, which exists only if the rules have processed a recent command. */
  getTimer(slot: Slot): nft.Command {
    return this.table.getElement('granted', u32(slot))
  }

  /** Finds the timer during which a closed fence drops traffic. */
  getDropTimer(): nft.Command {
    return this.table.getElement('fenced', u32(0))
  }

  /** Each command ends with `drop`, which the sender sees as `EPERM`. Any other result shows that the table is gone. */
  #renewal(): readonly nft.Command[] {
    const { table } = this
    const slot = nft.loadMark(1)
    const onCommand = (port: number, ...statements: readonly nft.Fields[]): nft.Command =>
      table.addRule(
        'renew',
        nft.loadTransport(2, 2),
        nft.compare('==', Uint8Array.of(port >> 8, port & 0xff)),
        ...statements,
        nft.drop,
      )
    const unconfirm = [...slot, nft.deleteFrom('confirmed')]
    // An element keeps the timeout of its creation, and `nft` cannot restore an element whose expiry exceeds its timeout.
    const rearm = [...slot, nft.deleteFrom('granted'), ...slot]
    const keepFenced = [...nft.loadMark(0), nft.update('fenced', longestSlotMs + fencedMs)]
    return [
      table.addChain('renew'),
      onCommand(commandPorts.confirm, ...keepFenced, ...slot, nft.update('confirmed', longestSlotMs)),
      onCommand(commandPorts.revoke, ...unconfirm, ...keepFenced),
      ...slotTimeoutsMs.map((ms, step) =>
        onCommand(commandPorts.arm + step, ...unconfirm, ...rearm, nft.update('granted', ms)),
      ),
      // Before every chain of a firewall, which might drop the commands too.
      table.addChain('commands', nft.hooks.output, -2000),
      table.addRule(
        'commands',
        ...nft.loadMark(~1 >>> 0),
        nft.compare('==', u32(this.commandMark)),
        nft.jump('renew'),
      ),
    ]
  }

  /** Connection tracking keeps redirecting a connection after its address has left. These rules need no timer, and follow the tracking. */
  #redirected(resets: boolean): readonly nft.Command[] {
    const { table } = this
    const isStale = [...this.#match('daddr', '!='), ...isRedirected('original')]
    return [
      ...(['prerouting', 'output'] as const).flatMap(hook => [
        table.addChain(`${hook}-dnat`, nft.hooks[hook], -150),
        ...(resets ? [table.addRule(`${hook}-dnat`, ...isStale, ...isTcp, nft.reset)] : []),
        table.addRule(`${hook}-dnat`, ...isStale, nft.drop),
      ]),
      table.addRule('postrouting', ...this.#match('saddr', '!='), ...isRedirected('reply'), nft.drop),
    ]
  }

  /** Deletes the table. Fails with `ENOENT` unless the table exists and is a fence, of any version. */
  delete(): readonly nft.Command[] {
    return [...this.disarm(), this.table.delete()]
  }

  /** Leaves only the rules for addresses that are not local, which are harmless. Fails as `delete` does. */
  disarm(): readonly nft.Command[] {
    return [this.table.flushChain('lease'), this.table.flushSet('fenced')]
  }

  /** `ip daddr FIRST-LAST fib daddr type == local`, or its variants. */
  #match(field: 'saddr' | 'daddr', isLocal: '==' | '!='): readonly nft.Fields[] {
    const { length } = this.#first
    return [
      nft.loadFamily,
      nft.compare('==', Uint8Array.of(this.isIPv4 ? linux.AF_INET : linux.AF_INET6)),
      nft.loadHeader((this.isIPv4 ? 12 : 8) + (field === 'daddr' ? length : 0), length),
      nft.compare('>=', this.#first),
      nft.compare('<=', this.#last),
      nft.loadAddressType(field),
      nft.compare(isLocal, local),
    ]
  }
}
