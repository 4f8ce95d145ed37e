import { sameList } from '@carillon/runtime/unstable'
import type { RunNft } from '../../nft/run-nft.ts'
import { changeDetours, type DetourRules } from './detour-rules.ts'
import { type CounterName, countedChain, counterNames, declarations, routeChain } from './node-rules.ts'
import { type Chain, directTable, noDirectRules, type RulesPart, syntaxes, tableFamilies } from './syntax.ts'
import { changeElements, idOf, Transaction } from './transaction.ts'
import { type TableMap, tableMapPrefix, type VipRules } from './vip-rules.ts'

/** Input for `nft -f` that changes nothing, and fails before Linux 5.17 or nft 1.0.1. */
const egressHookCheck = `table netdev ${directTable}-check {
  chain check { type filter hook egress device "lo" priority 0; fwd ip to 192.0.2.1 device "lo"; }
}
delete table netdev ${directTable}-check
`

/** Limits the memory of nft; see `Transaction.size`. */
const maxTransactionSize = 4096

/** The chains in the kernel, by `idOf`, and whether each is a base chain. */
type KernelChains = Map<string, boolean>

/** Options of `Ruleset.update`. */
export interface UpdateOptions {
  /** Checked between transactions. True ends the update, and leaves the remaining VIPs with their old rules. */
  readonly isInterrupted?: () => boolean
  /** Nothing is cleaned up. */
  readonly isFailover?: boolean
}

const noPart: VipRules = { chains: [], elements: [], tables: [], detours: [] }

interface VipChange {
  readonly address: string
  readonly old: VipRules
  readonly now: VipRules
}

/** The old and the new rules of each VIP whose rules differ. */
function changesOf(
  before: ReadonlyMap<string, VipRules>,
  now: ReadonlyMap<string, VipRules>,
): readonly VipChange[] {
  const changes: VipChange[] = []
  for (const [address, old] of before) if (!now.has(address)) changes.push({ address, old, now: noPart })
  for (const [address, rules] of now)
    if (before.get(address) !== rules)
      changes.push({ address, old: before.get(address) ?? noPart, now: rules })
  return changes
}

/** Parses the output of `list chains`. */
function chainsIn(printed: string): KernelChains {
  const chains: KernelChains = new Map()
  for (const text of printed.split(/^(?=table )/m)) {
    const [, family, table] = /^table (\S+) (\S+)/.exec(text) ?? []
    if (family === undefined || table !== directTable) continue
    for (const [, name = '', hook] of text.matchAll(/^\tchain (\S+) \{\s*(type )?/gm))
      chains.set(idOf(family, name), hook !== undefined)
  }
  return chains
}

/**
 * Keeps the DSR tables in the kernel up to date. An update writes only the chains and elements that differ, and the rules of each
 * VIP change atomically.
 */
export class Ruleset {
  readonly #load: RunNft
  readonly #isUpdatePending: () => boolean
  /** Undefined while the kernel's state is unknown: at the start, and after a failure. */
  #chains: KernelChains | undefined
  /** The parts in the kernel. Undefined if the tables were written by an earlier process, or not at all. */
  #loaded: { readonly node: RulesPart; readonly vips: ReadonlyMap<string, VipRules> } | undefined
  /** How many parts use each chain. */
  readonly #users = new Map<string, number>()
  /** The chains that no rule refers to. The next update deletes them: Linux before 6.2 cannot do so in the same transaction. */
  #unused: readonly string[] = []
  /** The detours in the kernel, by first slot. */
  readonly #detours = new Map<number, DetourRules>()
  #isInvalid = false
  #hasEgressHook: Promise<boolean> | undefined

  /** @param isUpdatePending whether another update follows, to which the current one may leave its clean-up */
  constructor(load: RunNft, isUpdatePending: () => boolean) {
    this.#load = load
    this.#isUpdatePending = isUpdatePending
  }

  /** What an earlier process has left in the kernel: nothing, the tables of an `older` version, or `current` ones. */
  async found(): Promise<'none' | 'older' | 'current'> {
    this.#chains ??= chainsIn(await this.#load('list chains\n'))
    if (this.#chains.size === 0) return 'none'
    return this.#chains.has(idOf('netdev', routeChain)) ? 'current' : 'older'
  }

  /**
   * Makes the rules of an earlier process drop instead of reset, until the first update replaces them. They are outdated.
   * Call it after `found`.
   */
  async suspendResets(): Promise<void> {
    const ids = Object.values(syntaxes)
      .map(({ ip }) => idOf(ip, 'send-reset'))
      .filter(id => this.#chains?.has(id))
    if (this.#loaded || ids.length === 0) return
    await this.#load(ids.map(id => `flush chain ${id}\nadd rule ${id} drop\n`).join(''))
  }

  hasEgressHook(): Promise<boolean> {
    this.#hasEgressHook ??= this.#load(egressHookCheck).then(
      () => true,
      () => false,
    )
    return this.#hasEgressHook
  }

  /** The packet counts, or undefined if another program has removed a table. */
  async counters(): Promise<Readonly<Record<CounterName, number>> | undefined> {
    const chains = chainsIn(await this.#load('list chains\n'))
    const counted = Object.values(syntaxes).map(({ ip }) => idOf(ip, countedChain))
    if (![idOf('netdev', routeChain), ...counted].every(id => chains.has(id))) return undefined
    // nft 1.0 cannot list several chains in one run.
    const printed = await Promise.all(counted.map(id => this.#load(`list chain ${id}\n`)))
    const counters = [...printed.join('').matchAll(/counter packets (\d+) .* comment "(\w+)"/g)]
    const sum = (name: CounterName): number =>
      counters.reduce((total, [, packets, of]) => total + (of === name ? Number(packets) : 0), 0)
    return Object.fromEntries(counterNames.map(name => [name, sum(name)])) as Record<CounterName, number>
  }

  /** The rules of the VIPs in the kernel. Empty if the next update rewrites them all. */
  get loadedVips(): ReadonlyMap<string, VipRules> {
    return this.#isInvalid || !this.#loaded ? new Map() : this.#loaded.vips
  }

  /** Makes the next update rewrite all rules. */
  invalidate(): void {
    this.#isInvalid = true
  }

  #forget(): void {
    this.#isInvalid = false
    this.#chains = undefined
    this.#loaded = undefined
    this.#users.clear()
    this.#detours.clear()
    this.#unused = []
  }

  async remove(): Promise<void> {
    await this.#load(noDirectRules)
    this.#forget()
    this.#chains = new Map()
  }

  /** Parts are compared by identity first, so pass the same object for an unchanged part. Resolves to false if interrupted. */
  async update(
    node: RulesPart,
    vips: ReadonlyMap<string, VipRules>,
    options: UpdateOptions = {},
  ): Promise<boolean> {
    if (this.#isInvalid) this.#forget()
    try {
      return await this.#update(node, vips, options)
    } catch (error) {
      this.#forget()
      throw error
    }
  }

  async #update(
    node: RulesPart,
    vips: ReadonlyMap<string, VipRules>,
    { isInterrupted, isFailover = false }: UpdateOptions,
  ): Promise<boolean> {
    const found = await this.found()
    const chains = this.#chains as KernelChains
    const before = this.#loaded
    const transaction = new Transaction()
    const commit = async (minSize: number): Promise<void> => {
      const input = transaction.size >= minSize ? transaction.take() : ''
      if (input !== '') await this.#load(input)
    }
    // Right after a commit, the kernel has exactly what this update has recorded. A first update cannot stop halfway.
    const mustStop = (): boolean => before !== undefined && transaction.isEmpty && isInterrupted?.() === true
    const changes = changesOf(before?.vips ?? new Map(), vips)
    const tables = new Map(changes.flatMap(({ now }) => now.tables.map(table => [table.name, table])))
    if (!before) this.#declare(transaction, found)
    for (const table of tables.values()) {
      if (!chains.has(idOf('netdev', table.name))) this.#addTable(transaction, table)
      await commit(maxTransactionSize)
      if (mustStop()) return false
    }
    if (!before) this.#flush(transaction)
    for (const { name, rules } of tables.values())
      if (!this.#users.has(idOf('netdev', name)))
        this.#writeChain(transaction, { table: 'netdev', name, rules }, false)
    changeElements(transaction, before?.node ?? noPart, node)
    const interim = { ...node, chains: (before?.node ?? node).chains }
    this.#changeChains(transaction, before?.node ?? noPart, interim)
    const written = new Map(before?.vips)
    for (const { address, old, now } of changes) {
      for (const detours of now.detours) {
        // After an interrupted update, another VIP may already have newer detours in these slots.
        if (old.detours.includes(detours)) continue
        changeDetours(transaction, this.#detours.get(detours.firstSlot), detours)
        this.#detours.set(detours.firstSlot, detours)
      }
      this.#changeChains(transaction, old, now)
      changeElements(transaction, old, now)
      for (const { name } of now.tables) this.#count(idOf('netdev', name), 1)
      for (const { name } of old.tables) this.#count(idOf('netdev', name), -1)
      // Rules of an earlier process are replaced at once, because their slots are numbered differently.
      if (before || found !== 'current') await commit(maxTransactionSize)
      if (now === noPart) written.delete(address)
      else written.set(address, now)
      if (!mustStop()) continue
      this.#loaded = { node: interim, vips: written }
      return false
    }
    // The node's chains may stop flooding, which needs the detours of all VIPs.
    this.#changeChains(transaction, interim, node)
    if (!isFailover) await this.#cleanUp(transaction, vips)
    await commit(0)
    this.#loaded = { node, vips }
    return true
  }

  /** Deletes obsolete chains and detours, one transaction at a time, so that they delay no failover. */
  async #cleanUp(transaction: Transaction, vips: ReadonlyMap<string, VipRules>): Promise<void> {
    if (transaction.commands.length > 0) this.#collectGarbage(transaction)
    for (const detours of this.#unusedDetours(vips)) {
      changeDetours(transaction, detours, undefined)
      this.#detours.delete(detours.firstSlot)
      if (transaction.size < maxTransactionSize) continue
      await this.#load(transaction.take())
      if (this.#isUpdatePending()) break
    }
  }

  #declare({ declarations: commands }: Transaction, found: string): void {
    if (found === 'older') {
      commands.push(noDirectRules.trimEnd())
      this.#chains?.clear()
    }
    commands.push(
      ...tableFamilies.map(family => `add table ${family} ${directTable}`),
      ...declarations.map(([table, kind, name, spec]) => `add ${kind} ${idOf(table, name)} { ${spec} }`),
      `add chain ${idOf('netdev', routeChain)}`,
    )
  }

  #addTable(transaction: Transaction, table: TableMap): void {
    const id = idOf('netdev', table.name)
    transaction.declarations.push(`add map ${id} { type mark : classid; }`, `add chain ${id}`)
    transaction.changeElements('add', id, table.elements())
    this.#chains?.set(id, false)
  }

  /** Empties everything that an earlier process has written, except for the maps of bucket tables. */
  #flush(transaction: Transaction): void {
    transaction.commands.push(
      ...tableFamilies.map(family => `flush table ${family} ${directTable}`),
      ...declarations.map(([table, kind, name]) => `flush ${kind} ${idOf(table, name)}`),
    )
    // A base chain may be hooked to interfaces that no longer exist.
    for (const [id, isBase] of this.#chains ?? []) if (isBase) this.#deleteChain(transaction, id)
  }

  #changeChains(transaction: Transaction, before: RulesPart, now: RulesPart): void {
    const old = new Map(before.chains.map(chain => [idOf(chain.table, chain.name), chain]))
    for (const chain of now.chains) {
      const id = idOf(chain.table, chain.name)
      const known = old.get(id)
      old.delete(id)
      if (!known) this.#count(id, 1)
      const isRehooked = known !== undefined && known.hook !== chain.hook
      if (!known || isRehooked || !sameList(known.rules, chain.rules))
        this.#writeChain(transaction, chain, isRehooked)
    }
    for (const [id, { hook }] of old) {
      this.#count(id, -1)
      if (hook === undefined) transaction.commands.push(`flush chain ${id}`)
      else this.#deleteChain(transaction, id)
    }
  }

  #writeChain(transaction: Transaction, { table, name, hook, rules }: Chain, isRehooked: boolean): void {
    const chains = this.#chains as KernelChains
    const id = idOf(table, name)
    if (isRehooked) this.#deleteChain(transaction, id)
    if (hook === undefined) transaction.declarations.push(`add chain ${id}`)
    else if (!chains.has(id)) transaction.commands.push(`add chain ${id} { type ${hook}; policy accept; }`)
    transaction.commands.push(`flush chain ${id}`)
    transaction.addRules(id, rules)
    chains.set(id, hook !== undefined)
  }

  #deleteChain({ commands }: Transaction, id: string): void {
    commands.push(`flush chain ${id}`, `delete chain ${id}`)
    if (id.includes(` ${tableMapPrefix}`)) commands.push(`delete map ${id}`)
    this.#chains?.delete(id)
  }

  #count(id: string, by: 1 | -1): void {
    const users = (this.#users.get(id) ?? 0) + by
    if (users === 0) this.#users.delete(id)
    else this.#users.set(id, users)
  }

  #unusedDetours(vips: ReadonlyMap<string, VipRules>): ReadonlySet<DetourRules> {
    const unused = new Set(this.#detours.values())
    for (const rules of vips.values()) for (const detours of rules.detours) unused.delete(detours)
    return unused
  }

  #collectGarbage(transaction: Transaction): void {
    for (const id of this.#unused) if (!this.#users.has(id)) this.#deleteChain(transaction, id)
    this.#unused = [...(this.#chains?.keys() ?? [])].filter(id => !this.#users.has(id))
  }
}
