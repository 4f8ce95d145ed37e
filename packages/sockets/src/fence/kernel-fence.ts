import { CarillonError } from '@carillon/runtime'
import type { Deadline, Fence } from '@carillon/runtime/unstable'
import { check, type ErrorContext } from '../failure.ts'
import { type NativeSocket, native } from '../native.ts'
import { errorIn } from '../netlink/error.ts'
import { openNetlink } from '../netlink/exchange.ts'
import { kinds, type NetlinkMessage } from '../netlink/message.ts'
import { type Command, transaction } from '../netlink/nftables.ts'
import { FenceRules } from './fence-rules.ts'

const NETLINK_NETFILTER = 12

const hasCode = (error: unknown, code: string): boolean =>
  error instanceof CarillonError && error.code === code

/**
 * A `Fence` in nftables. Needs CAP_NET_ADMIN and Linux 5.4. The kernel commits a transaction within the call that sends it. The
 * socket stays open, because closing it after a transaction blocks for an RCU grace period.
 */
export class KernelFence implements Fence {
  readonly #rules: FenceRules
  readonly #context: ErrorContext
  readonly #socket: NativeSocket
  readonly #pending = new Map<number, (error?: unknown) => void>()
  #sequence = 0
  /** Undefined before the first deadline, and after the removal. */
  #deadline: Deadline | undefined

  constructor(addresses: readonly string[], mark: number) {
    this.#rules = new FenceRules(addresses, mark)
    this.#context = { operation: `nftables table inet ${this.#rules.table.name}`, needs: 'CAP_NET_ADMIN' }
    this.#socket = openNetlink(
      native(),
      { protocol: NETLINK_NETFILTER, context: this.#context },
      message => this.#receive(message),
      error => {
        for (const settle of this.#pending.values()) settle(error)
      },
    )
  }

  async set(deadline: Deadline): Promise<void> {
    const rules = this.#rules
    // The table of an earlier holder may cover other addresses, or have been emptied.
    const replacement = this.#deadline ? [] : [...rules.delete(), ...rules.create()]
    this.#deadline = deadline
    try {
      await this.#commit([...replacement, ...rules.renew(deadline)])
    } catch (error) {
      if (!hasCode(error, 'ENOENT')) throw error
      // There was no earlier holder, or a firewall reload has removed the table.
      if (deadline === this.#deadline) await this.#commit([...rules.create(), ...rules.renew(deadline)])
    }
  }

  async remove(): Promise<void> {
    this.#deadline = undefined
    try {
      await this.#commit(this.#rules.remove())
    } catch (error) {
      if (!hasCode(error, 'ENOENT')) throw error
    } finally {
      await this.#socket.closeLater()
    }
  }

  #commit(commands: readonly Command[]): Promise<void> {
    const sequence = (this.#sequence + 1) >>> 0
    this.#sequence = sequence
    return new Promise((resolve, reject) => {
      check(this.#socket.send(transaction(commands, sequence)), 'request', this.#context)
      this.#pending.set(sequence, error => {
        this.#pending.delete(sequence)
        if (error) reject(error)
        else resolve()
      })
    })
  }

  #receive(message: NetlinkMessage): void {
    if (message.kind !== kinds.error) return
    this.#pending.get(message.sequence)?.(errorIn(message, 'commit', this.#context))
  }
}
