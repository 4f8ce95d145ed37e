import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LeasedAddress } from '@carillon/dhcp'
import { canonicalAddress, type Logger } from '@carillon/runtime'
import { stateFolder } from '../state-folder.ts'

type DhcpLeases = ReadonlyMap<string, LeasedAddress>

const isValid = ({ address, prefixLength, router = '', server, until }: LeasedAddress): boolean =>
  [address, router, server].every(field => typeof field === 'string') &&
  canonicalAddress(address) !== undefined &&
  Number.isInteger(prefixLength) &&
  prefixLength >= 0 &&
  prefixLength <= (address.includes(':') ? 128 : 32) &&
  !Number.isNaN(until.getTime())

/** Parses a lease file. Invalid leases are skipped, and a corrupt file has no leases. */
export function parseDhcpLeases(bytes: Uint8Array): DhcpLeases {
  try {
    const stored = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, LeasedAddress>>
    return new Map(
      Object.entries(stored)
        .map(([name, lease]) => [name, { ...lease, until: new Date(lease.until) }] as const)
        .filter(([, lease]) => isValid(lease)),
    )
  } catch {
    return new Map()
  }
}

/** Persists this host's last leases by name, so that it can restart while the DHCP server is down. */
export class DhcpLeaseStore {
  readonly #path: string
  readonly #log: Logger

  constructor(node: string, log: Logger) {
    this.#path = join(stateFolder(), `${node}.leases.json`)
    this.#log = log
  }

  /** Returns no leases if the file is missing or corrupt; they are then requested from the server again. */
  read(): DhcpLeases {
    try {
      return parseDhcpLeases(readFileSync(this.#path))
    } catch {
      return new Map()
    }
  }

  write(leases: DhcpLeases): void {
    try {
      mkdirSync(stateFolder(), { recursive: true })
      writeFileSync(this.#path, `${JSON.stringify(Object.fromEntries(leases))}\n`)
    } catch (error) {
      this.#log.debug({ err: error }, 'leased addresses cannot be stored')
    }
  }
}
