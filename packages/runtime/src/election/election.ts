import { canonicalAddress } from '../address.ts'
import { type AddressLike, addressText } from '../address-like.ts'
import { checkArgument, isList } from '../argument-checks.ts'
import { compareText } from '../util/compare-text.ts'
import { digestOf } from './digest.ts'

/** A candidate for an address. */
export interface Candidate {
  readonly node: string
  /** Sum of the weights of the preferences that match the node. @default 0 */
  readonly score?: number
}

/** A candidate with the values that determine its rank. */
export interface RankedCandidate {
  readonly node: string
  readonly score: number
  /** SHA-256 of `node#address`. */
  readonly digest: Uint8Array
}

const bytesOf = (digest: string): Uint8Array =>
  Uint8Array.from(digest.match(/../g) ?? [], digits => Number.parseInt(digits, 16))

function toCandidate(given: Candidate | string, at: number): Candidate {
  if (typeof given === 'string') return { node: given }
  if (given?.node === undefined)
    throw new TypeError(`candidates[${at}] must be a node's name, or have the field node`)
  return given
}

/**
 * The candidates for an address in order: higher score first, then smaller SHA-256 of `node#address` with the
 * address in canonical text. Every node with the same candidates gets the same order, and so does MetalLB.
 */
export function rank(
  address: AddressLike,
  candidates: Iterable<Candidate | string>,
): readonly RankedCandidate[] {
  const given: string = addressText(address, 'address')
  const text = canonicalAddress(given) ?? given
  checkArgument(isList(candidates), 'candidates', 'a list of nodes')
  return Array.from(candidates, toCandidate)
    .map(({ node, score = 0 }) => ({ node, score, digest: digestOf(node, text) }))
    .sort((a, b) => b.score - a.score || compareText(a.digest, b.digest))
    .map(({ node, score, digest }) => ({ node, score, digest: bytesOf(digest) }))
}

/** The failover order for an address: the node names from `rank`. */
export function failoverOrder(
  address: AddressLike,
  candidates: Iterable<Candidate | string>,
): readonly string[] {
  return rank(address, candidates).map(({ node }) => node)
}

/**
 * The owner of an address; undefined without candidates. A candidate is a node's name, or has a score too.
 *
 * @example
 * ```ts
 * import { elect } from 'carillon/core'
 *
 * // The same on every node that sees the same candidates.
 * console.log(elect('192.168.1.240', ['node-a', 'node-b']))
 * ```
 */
export function elect(address: AddressLike, candidates: Iterable<Candidate | string>): string | undefined {
  return rank(address, candidates)[0]?.node
}

/** An election winner, with the values needed to compare it with the winner under a divergent election config. */
export interface Winner {
  readonly node: string
  /** `Infinity`: a sticky owner. */
  readonly score: number
  /** First 32 bits of the digest. */
  readonly head: number
}

/** The better of two candidates: the higher score, then the smaller digest. */
export function better(a: Winner | undefined, b: Winner): Winner
export function better(a: Winner | undefined, b: Winner | undefined): Winner | undefined
export function better(a: Winner | undefined, b: Winner | undefined): Winner | undefined {
  if (!a || !b) return a ?? b
  if (a.score !== b.score) return a.score > b.score ? a : b
  if (a.head !== b.head) return a.head < b.head ? a : b
  return a.node < b.node ? a : b
}
