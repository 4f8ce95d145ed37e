import { createHash } from 'node:crypto'

/** MetalLB's layer 2 election: the node with the lowest hash of name and address owns the address. */
export const elected = (address: string, names: readonly string[]): string => {
  const rank = (name: string): string => createHash('sha256').update(`${name}#${address}`).digest('hex')
  return [...names].sort((a, b) => (rank(a) < rank(b) ? -1 : 1))[0] ?? ''
}
