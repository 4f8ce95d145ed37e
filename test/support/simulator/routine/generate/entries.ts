import { segments } from '../../site/site.ts'
import { anycastPrefix, dmz, type Entry } from '../scenario.ts'
import type { Dice } from './dice.ts'

export const zoneNames: readonly string[] = ['x', 'y']

type Field = Exclude<keyof Entry, 'key' | 'addresses'>
type Placement = 'ipv6' | 'dualStack' | 'outside' | 'dmz' | 'anycast'

/** The prefixes of subnets in which no node has an address. */
const outside = { ipv4: '10.5', ipv6: 'fd05' } as const

/** Generates the entries of one seed. Each seed uses a random subset of the options, so that no option hides a bug of another. */
export class EntryGenerator {
  /** The names of all health checks so far. */
  readonly checks: Set<string> = new Set()
  readonly #dice: Dice
  readonly #nodes: readonly string[]
  readonly #fields: Field[]
  readonly #placements: Placement[]
  /** The fraction of the checks that entries share. */
  readonly #sharing: number
  #keys = 0

  constructor(dice: Dice, nodes: readonly string[], hasBgp: boolean) {
    this.#dice = dice
    this.#nodes = nodes
    this.#sharing = dice.pick([0, 0, 0.5, 1, 1])
    this.#placements = (['ipv6', 'dualStack', 'outside', 'dmz'] as const).filter(() => dice.chance(0.35))

    const optional: readonly Field[] = ['nodes', 'zone', 'preferredNodes', 'strictHealthCheck', 'layer2']
    this.#fields = ['data', ...optional.filter(() => dice.chance(0.4))]
    if (dice.chance(0.8)) this.#fields.push('check')
    if (hasBgp) {
      this.#fields.push('bgp')
      this.#placements.push('anycast')
    }
  }

  newKey(): string {
    return `k${this.#keys++}`
  }

  /** An entry with a new key. */
  create(addresses: readonly string[] = this.#newAddresses()): Entry {
    let entry: Entry = { key: this.newKey(), addresses }
    for (const field of this.#fields) {
      const probability = field === 'check' ? 0.9 : 0.4
      if (this.#dice.chance(probability)) entry = { ...entry, [field]: this.#valueOf(field) }
    }
    return consistent(entry)
  }

  /** Sets or deletes one or two fields. */
  edit(original: Entry): Entry {
    let entry = original
    for (const field of [this.#dice.pick(this.#fields), this.#dice.pick(this.#fields)]) {
      const isDeleted = entry[field] !== undefined && this.#dice.chance(0.3)
      entry = { ...entry, [field]: isDeleted ? undefined : this.#valueOf(field) }
    }
    return consistent(entry)
  }

  #newAddresses(): readonly string[] {
    const uses = (placement: Placement, probability: number): boolean =>
      this.#placements.includes(placement) && this.#dice.chance(probability)

    // The stride puts new IPs between old ones. The modulus is prime, so no IP repeats.
    const host = 1 + ((this.#keys * 97) % 251)
    if (uses('anycast', 0.2)) return [`${anycastPrefix}.1.${host}`]
    if (uses('dmz', 0.1)) return [`${dmz.prefix}.1.${host}`]

    const prefixes = uses('outside', 0.4) ? outside : segments.lan
    const ipv4 = `${prefixes.ipv4}.1.${host}`
    const ipv6 = `${prefixes.ipv6}::1:${host.toString(16)}`
    if (uses('dualStack', 0.4)) return [ipv4, ipv6]
    return uses('ipv6', 0.5) ? [ipv6] : [ipv4]
  }

  #valueOf(field: Field): unknown {
    const dice = this.#dice
    switch (field) {
      case 'nodes':
        return this.#nodes.filter(() => dice.chance(0.6))
      case 'preferredNodes':
        return [...new Set([dice.pick(this.#nodes), dice.pick(this.#nodes)])]
      case 'zone':
        return dice.pick(zoneNames)
      case 'check':
        return this.#newCheck()
      case 'strictHealthCheck':
        return true
      case 'data':
        return dice.below(1000)
      case 'layer2':
        return { interfaces: [segments.lan.link] }
      case 'bgp':
        return dice.pick([false, { communities: ['65000:1'] }, { localPref: 200 }, { peers: ['router'] }])
    }
  }

  #newCheck(): string {
    const isShared = this.#dice.chance(this.#sharing)
    const name = isShared ? `shared${this.#dice.below(3)}` : `own${this.checks.size}`
    this.checks.add(name)
    return name
  }
}

/** Corrects the fields that depend on other fields. */
function consistent(original: Entry): Entry {
  let entry = original
  if (entry.check === undefined) entry = { ...entry, strictHealthCheck: undefined }
  if (entry.addresses[0]?.startsWith(dmz.prefix)) entry = { ...entry, layer2: { interfaces: [dmz.link] } }
  if (entry.addresses[0]?.startsWith(anycastPrefix))
    entry = { ...entry, layer2: false, bgp: entry.bgp || undefined }
  return entry
}
