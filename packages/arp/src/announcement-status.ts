import type { AnnouncementStatus, VipStatus } from '@carillon/model'
import { CarillonError, type ErrorDetails } from '@carillon/runtime'
import { holdsVip, sameList } from '@carillon/runtime/unstable'
import type { ConflictTracker } from './conflicts/conflict-tracker.ts'
import type { InterfaceResponder } from './interface-responder.ts'
import type { OwnedAddress } from './owned.ts'
import { formatReasons, type UnusableInterfaces } from './unusable-interfaces.ts'

/** The announcer state from which the status of an address is computed. */
export interface StatusContext {
  readonly responders: Iterable<InterfaceResponder>
  readonly unusable: UnusableInterfaces
  readonly conflicts: ConflictTracker
  readonly vip: VipStatus | undefined
}

/** Computes the status of an address: the interfaces that announce it, or the reason why none does. */
export function announcementStatus(
  owned: OwnedAddress,
  { responders, unusable, conflicts, vip }: StatusContext,
): AnnouncementStatus {
  const address = owned.text
  const selected = [...responders].filter(responder => responder.entries.has(owned))
  const via = selected.filter(responder => responder.ready).map(responder => responder.link.name)
  const failure = selected.find(responder => responder.error)?.error
  if (via.length > 0) {
    const error = conflictError(conflicts, owned) ?? failure
    const details = { ...(error && { error }), ...(vip && { vip }) }
    if (vip && !holdsVip(vip)) return { address, state: 'pending', via: [], ...details }
    return { address, state: 'announced', via: via.sort(), ...details }
  }
  if (failure) return { address, state: 'failed', via: [], error: failure }
  if (selected.length === 0)
    return {
      address,
      state: 'failed',
      via: [],
      error: noInterface(address, unusable.among(owned.interfaces)),
    }
  const withoutCarrier = selected
    .filter(responder => responder.state === 'open')
    .map(responder => `${responder.link.name} has no carrier`)
  return {
    address,
    state: 'pending',
    via: [],
    ...(withoutCarrier.length > 0 ? { error: noInterface(address, withoutCarrier) } : {}),
  }
}

/**
 * Creates an error for a status. The stack trace is dropped: it is meaningless here and would cost a kilobyte
 * for each of thousands of addresses.
 */
function stateError(code: string, message: string, details: ErrorDetails): CarillonError {
  const error = new CarillonError(code, message, details)
  error.stack = ''
  return error
}

function conflictError(conflicts: ConflictTracker, owned: OwnedAddress): CarillonError | undefined {
  const conflict = conflicts.of(owned)
  if (!conflict) return undefined
  const { address, mac } = conflict
  return stateError('ADDRESS_CONFLICT', `${mac} on ${conflict.interface} uses ${address} too`, {
    address,
    mac,
    interface: conflict.interface,
  })
}

function noInterface(address: string, why: readonly string[]): CarillonError {
  return stateError(
    'NO_INTERFACE',
    `no interface of this node can announce ${address}: ${formatReasons(why)}`,
    {
      address,
    },
  )
}

export function sameStatus(a: AnnouncementStatus, b: AnnouncementStatus): boolean {
  return (
    a.state === b.state &&
    a.vip?.name === b.vip?.name &&
    a.vip?.cause === b.vip?.cause &&
    sameList(a.via, b.via) &&
    a.error?.code === b.error?.code &&
    a.error?.message === b.error?.message
  )
}
