import type { Assignment, Node } from '@carillon/model'
import { listed } from '@carillon/runtime/unstable'
import type { NodeRequest } from './node-request.ts'
import type { PortReservations, TakenPort } from './port-reservations.ts'
import { familiesOf, publishedAddresses } from './published-addresses.ts'

const named = (names: readonly string[]): string => listed(names, 3)

/** Describes each port conflict, with the port's holder and the nodes. */
function describeTaken(taken: ReadonlyMap<string, TakenPort>): string | undefined {
  const nodes = new Map<string, string[]>()
  for (const [node, { port, holder }] of taken) {
    const conflict = `${holder} has ${port} on`
    nodes.set(conflict, [...(nodes.get(conflict) ?? []), node])
  }
  if (nodes.size === 0) return undefined
  const all = [...nodes].map(([conflict, names]) => `${conflict} ${named(names)}`)
  return `${named(all)}: use another port, or other nodes`
}

/** The nodes granted to a Service, and the resulting assignment. */
export interface Granted {
  readonly nodes: readonly Node[]
  readonly assignment: Assignment
}

/** Grants a Service each candidate node on which its ports are free. */
export function grant(request: NodeRequest, reservations: PortReservations): Granted {
  const { service, isSingle, reason } = request
  const taken = new Map(request.taken)
  const free: Node[] = []
  for (const node of request.nodes) {
    const { name } = node.metadata
    const port = reservations.reserve(service, name)
    if (port) taken.set(name, port)
    else free.push(node)
    if (isSingle && free.length > 0) {
      taken.clear()
      break
    }
  }
  // Reuse the same array if possible: `publishedAddresses` caches by identity.
  const nodes = free.length === request.nodes.length ? request.nodes : free
  const addresses = publishedAddresses(nodes, familiesOf(service))
  const why =
    reason ??
    describeTaken(taken) ??
    (addresses.length === 0 ? 'its nodes have no address in its IP families' : undefined)
  const assignment: Assignment = {
    state: addresses.length > 0 ? 'assigned' : 'pending',
    addresses,
    ...(why !== undefined && { reason: { code: 'AllocationFailed', message: why } }),
    publish: 'addresses',
  }
  return { nodes, assignment }
}
