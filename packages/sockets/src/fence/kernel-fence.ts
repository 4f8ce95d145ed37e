import { setImmediate } from 'node:timers/promises'
import { CarillonError, systemClock } from '@carillon/runtime'
import { countDown, type Deadline, type Fence } from '@carillon/runtime/unstable'
import { hasConnection } from '../connections/tracked-connections.ts'
import { check, type ErrorContext, errnoOf } from '../failure.ts'
import { linux } from '../linux.ts'
import { type NativeSocket, native } from '../native.ts'
import { commit } from '../netlink/nftables-commit.ts'
import { inetName } from '../sockaddr.ts'
import { commandPorts, FenceRules, natTreatments } from './fence-rules.ts'
import { type Slot, Slots } from './slots.ts'
import { TableReader } from './table-reader.ts'

const SO_MARK = 36
const localhost = { bytes: Uint8Array.of(127, 0, 0, 1), scope: 0 }

const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof CarillonError && codes.includes(error.code)

/**
 * A `Fence` in nftables. Needs CAP_NET_ADMIN and Linux 5.4. Only creating and removing the table are transactions,
 * which can wait seconds for another program's.
 */
export class KernelFence implements Fence {
  readonly #addresses: readonly string[]
  readonly #rules: FenceRules
  readonly #context: ErrorContext
  readonly #commands: NativeSocket
  readonly #reader: TableReader
  /** The slot of the last renewal. */
  #confirmed: Slot = 0
  #isRemoved = false
  /** Undefined while the table is not known to exist. */
  #slots: Slots | undefined
  #creating: Promise<void> | undefined
  #remainingMs = (): number => 0
  /** The table has the rules for connections that DNAT has redirected. */
  #coversNat = false
  #timer: NodeJS.Timeout | undefined

  constructor(addresses: readonly string[], mark: number) {
    this.#addresses = addresses
    this.#rules = new FenceRules(addresses, mark)
    this.#context = { operation: `nftables table inet ${this.#rules.table.name}`, needs: 'CAP_NET_ADMIN' }
    this.#reader = new TableReader(this.#context)
    this.#commands = new (native().Socket)()
    check(this.#commands.open(linux.AF_INET, linux.SOCK_DGRAM, 0), 'socket', this.#context)
  }

  async set(deadline: Deadline): Promise<void> {
    this.#remainingMs = countDown(deadline, systemClock)
    await this.#renew()
  }

  async #renew(): Promise<void> {
    const slots = this.#slots
    try {
      if (slots) return await this.#followAndVerify()
    } catch (error) {
      // A firewall reload has removed the table.
      if (!hasCode(error, 'ENOENT')) throw error
      // Another renewal may have restored it already.
      if (this.#slots === slots) this.#slots = undefined
    }
    if (this.#isRemoved) return
    if (!this.#slots)
      this.#creating ??= this.#create().finally(() => {
        this.#creating = undefined
      })
    await this.#creating
    await this.#followAndVerify()
  }

  /** A firewall that drops the commands gives the same result as the fence does. Only a running timer proves that the fence exists. */
  async #followAndVerify(): Promise<void> {
    // A query would open the socket of the reader again.
    if (this.#isRemoved) return
    const isOpen = this.#follow()
    await this.#reader.find(isOpen ? this.#rules.getTimer(this.#confirmed) : this.#rules.getDropTimer())
  }

  /** Returns whether the fence is open. */
  #follow(): boolean {
    clearTimeout(this.#timer)
    const openMs = this.#slots?.follow(this.#remainingMs)
    if (openMs === undefined) return false
    // A slot ends before its deadline. The next `set` reports a failure.
    this.#timer = setTimeout(() => this.#renew().catch(() => {}), openMs / 2).unref()
    return true
  }

  #send(slot: Slot, port: number): void {
    const mark = (this.#rules.commandMark + slot) | 0
    check(this.#commands.setInt(linux.SOL_SOCKET, SO_MARK, mark), 'SO_MARK', this.#context)
    const result = this.#commands.sendTo(new Uint8Array(1), inetName(4, localhost, port))
    if (result !== errnoOf('EPERM')) check(result < 0 ? result : errnoOf('ENOENT'), 'renew', this.#context)
  }

  /** The table of an earlier holder may cover other addresses, so it is replaced. */
  async #create(): Promise<void> {
    const rules = this.#rules
    for (const treatment of natTreatments) {
      // The lease's renewals need the event loop between the caller's setup and the encoding of the rules.
      await setImmediate()
      const commands = rules.create(treatment)
      try {
        await commit([...rules.delete(), ...commands], this.#context).catch(error => {
          if (!hasCode(error, 'ENOENT')) throw error
          return commit(commands, this.#context)
        })
        this.#coversNat = treatment !== 'none'
        break
      } catch (error) {
        if (treatment === 'none' || !hasCode(error, 'ENOENT', 'EOPNOTSUPP', 'ENOTSUP')) throw error
      }
    }
    this.#slots = new Slots(
      {
        arm: (slot, step) => this.#send(slot, commandPorts.arm + step),
        confirm: slot => {
          this.#send(slot, commandPorts.confirm)
          this.#confirmed = slot
        },
        revoke: slot => this.#send(slot, commandPorts.revoke),
      },
      systemClock,
    )
  }

  async remove(): Promise<void> {
    const rules = this.#rules
    this.#remainingMs = () => 0
    this.#isRemoved = true
    await Promise.allSettled([this.#creating])
    clearTimeout(this.#timer)
    this.#slots = undefined
    this.#commands.close()
    await this.#reader.close()
    // The kernel may track connections that it cannot list, without the module nf_conntrack_netlink.
    const isRedirected = await hasConnection(
      ({ to, by, isClosed }) =>
        this.#addresses.includes(to.address) && by.address !== to.address && !isClosed,
    ).catch(() => this.#coversNat)
    const commands = rules.isIPv4 && !isRedirected ? rules.delete() : rules.disarm()
    await commit(commands, this.#context).catch(error => {
      if (!hasCode(error, 'ENOENT')) throw error
    })
  }
}
