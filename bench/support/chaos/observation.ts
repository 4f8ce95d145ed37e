import type { Interval } from './fault.ts'
import type { History } from './history.ts'
import type { Product } from './products.ts'

/** The clients of the VIP. The router is the hosts' default gateway, and its ARP entries never expire. */
export const clients = ['Linux client', 'router'] as const

/** The name of a client. */
export type Client = (typeof clients)[number]

/** The behavior of one product, with times since the start of the history. */
export interface Observation {
  readonly outages: Readonly<Record<Client, readonly Interval[]>>
  /** The intervals in which two or more hosts answered ARP for the VIP. */
  readonly splitBrain: readonly Interval[]
}

/** A history, and the behavior of each product in it. */
export interface Comparison {
  readonly history: History
  readonly observations: Readonly<Record<Product, Observation>>
}
