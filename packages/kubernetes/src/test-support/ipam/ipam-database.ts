import { addressToNumber, numberToAddress, rangesHave } from '@carillon/model/unstable'
import { formatAddress, parseAddress } from '@carillon/runtime'
import type { Fields } from '../../fields.ts'
import { rangeOfBlock } from '../../ipam/block.ts'

/** A prefix, IP range or subnet. */
export interface MockNetwork {
  readonly id: number
  /** A CIDR or a range. */
  readonly block: string
  readonly prefixLength: number
  /** A VRF in NetBox, a section in phpIPAM. Absent: the global table, or the default section. */
  readonly vrf?: string | undefined
  readonly tenant?: string
  /** The first and the last IP are usable. */
  readonly isPool?: boolean
}

/** An IP address record. */
export interface MockRecord {
  readonly id: number
  readonly address: string
  name: string
  prefixLength: number
  vrf?: string | undefined
  tenant?: string | undefined
  description: string
  /** `comments` in NetBox, `note` in phpIPAM. */
  note: string
  isAssigned: boolean
  /** NetBox's `status` and `created`. Responses omit them unless a test sets them. */
  status?: string
  created?: string
  /** The value of the custom field `ticket`. */
  ticket?: string | undefined
}

/** A request, with its path relative to the base URL. */
export interface Call {
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: Fields
}

/** A response. A string body is sent as it is. */
export type Reply = readonly [
  status: number,
  body?: object | string,
  headers?: Readonly<Record<string, string>>,
]

/** Whether a block contains an IP. */
export const contains = (block: string, address: string): boolean =>
  rangesHave([rangeOfBlock(block)], address)

/** The data behind a mock IPAM of any kind. */
export class IpamDatabase {
  readonly networks: MockNetwork[] = []
  readonly records: MockRecord[] = []
  /** The IDs of VRFs and tenants are their positions, from 1. */
  readonly vrfs: readonly string[] = ['dmz', 'lab']
  readonly tenants: readonly string[] = ['shop', 'office']
  /** The token that is valid. */
  token = 'secret'
  isTicketRequired = false
  mayDelete = true
  #nextId = 1

  addNetwork(block: string, fields: Partial<MockNetwork> = {}): MockNetwork {
    const isRange = (text: string): boolean => text.includes('-')
    const id = this.networks.filter(other => isRange(other.block) === isRange(block)).length + 1
    const network = { id, block, prefixLength: Number(block.split('/')[1] ?? 24), ...fields }
    this.networks.push(network)
    return network
  }

  add(address: string, name: string, fields: Partial<MockRecord> = {}): MockRecord {
    const prefixLength = address.includes(':') ? 64 : 24
    const defaults = { prefixLength, description: '', note: '', isAssigned: false }
    const record = { id: this.#nextId++, address, name, ...defaults, ...fields }
    this.records.push(record)
    return record
  }

  at(address: string, vrf?: string): MockRecord | undefined {
    return this.records.find(record => record.address === address && record.vrf === vrf)
  }

  remove(record: MockRecord): void {
    this.records.splice(this.records.indexOf(record), 1)
  }

  /** The lowest free IP of a network. `skipsAnycast`: the first IP of an IPv6 prefix is never free. */
  firstFree({ block, vrf, isPool }: MockNetwork, skipsAnycast = true): string | undefined {
    const { family, first, last } = rangeOfBlock(block)
    const hasEnds = !isPool && !block.includes('-')
    const end = hasEnds && family === 4 ? last - 1n : last
    const used = new Set(
      this.records.flatMap(record =>
        record.vrf === vrf ? addressToNumber(parseAddress(record.address)) : [],
      ),
    )
    for (let value = hasEnds && (family === 4 || skipsAnycast) ? first + 1n : first; value <= end; value++)
      if (!used.has(value)) return formatAddress(numberToAddress(value, family))
    return undefined
  }

  /** Names by IP. */
  names(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.records.map(({ address, name }) => [address, name]))
  }
}
