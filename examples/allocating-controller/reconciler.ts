// The controller's logic. It does no I/O, so that it can be tested in memory.
import { isDeepStrictEqual } from 'node:util'
import type { AddressEntry, AddressPool, VipSpeaker } from 'carillon'

type Condition = Record<'type' | 'status' | 'reason' | 'message' | 'lastTransitionTime', string>

export interface VirtualIP {
  metadata: { name: string }
  spec?: { nodeSelector?: Record<string, string> }
  status?: { addresses: string[]; node?: string; conditions: Condition[] }
}

/** Every node announces the IPs that the statuses record. */
export const entriesOf = (objects: readonly VirtualIP[]): AddressEntry[] =>
  objects.flatMap(({ metadata, spec, status }) =>
    status?.addresses.length ? { key: metadata.name, addresses: status.addresses, ...spec } : [],
  )

/** The leader assigns an IP of each pool to each object. Returns the objects whose status must change. */
export function reconcile(
  objects: readonly VirtualIP[],
  pools: AddressPool[],
  speaker: VipSpeaker,
): VirtualIP[] {
  const grantsByPool = pools.map(pool =>
    pool.assign(
      objects.map(({ metadata: { name }, status }) => ({
        name,
        holds: status?.addresses.find(ip => pool.has(ip)),
      })),
    ),
  )
  return objects.flatMap(object => {
    const grants = grantsByPool.map(byName => byName.get(object.metadata.name))
    const addresses = grants.flatMap(grant => grant?.address ?? [])
    const refusal = grants.find(grant => grant?.because)?.because
    const state = speaker.state(object.metadata.name)
    const current = state && isDeepStrictEqual(state.addresses, addresses) ? state : undefined
    // `pending` describes this node, which may have just restarted, so the stored condition stays.
    const isUnknown = !refusal && (!current || current.state === 'pending')
    if (isUnknown && isDeepStrictEqual(addresses, object.status?.addresses)) return []
    const reason = refusal ? 'PoolExhausted' : (current?.reason ?? 'Allocated')
    const ready = reason === 'Announced' ? 'True' : 'False'
    const [before] = object.status?.conditions ?? []
    const lastTransitionTime = before?.status === ready ? before.lastTransitionTime : new Date().toISOString()
    const message = refusal ?? current?.message ?? ''
    const conditions = [{ type: 'Ready', status: ready, reason, message, lastTransitionTime }]
    const status = { addresses, conditions, ...(current?.owner && { node: current.owner }) }
    return isDeepStrictEqual(status, object.status) ? [] : { ...object, status }
  })
}
