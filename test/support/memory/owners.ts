import { elect } from '@carillon/core'
import type { Node } from './cluster.ts'

/** Addresses that need owners. */
export const addresses: readonly string[] = Array.from({ length: 20 }, (_, i) => `192.0.2.${i + 1}`)

const elected = new Map<string, string | undefined>()

/** Elects the owner of an address among the alive members. Cached, because tests call it at every step. */
function ownerAmong(address: string, alive: ReadonlySet<string>): string | undefined {
  const names = [...alive].sort()
  const key = `${address} ${names}`
  if (!elected.has(key))
    elected.set(
      key,
      elect(
        address,
        names.map(node => ({ node })),
      ),
    )
  return elected.get(key)
}

/** Returns the nodes that consider themselves the owner of the address. A node in the `paused` state owns nothing. */
export const owners = (address: string, among: readonly Node[]): readonly string[] =>
  among
    .filter(({ gossip }) => gossip.standing() !== 'paused')
    .filter(({ name, gossip }) => ownerAmong(address, gossip.alive()) === name)
    .map(({ name }) => name)

/** Whether every address has one owner. */
export const settled = (among: readonly Node[]): boolean =>
  addresses.every(address => owners(address, among).length === 1)
