import type { VipStatus } from '@carillon/model'
import { holdsVip } from '@carillon/runtime/unstable'
import type { InterfaceAddress } from '../interface-responder.ts'
import type { VipMachines } from './vip-machines.ts'

/** Combines the states of one VIP on several interfaces. A claim on any of them counts. */
export function vipStatusOn(
  entries: readonly InterfaceAddress[],
  machines: VipMachines,
): VipStatus | undefined {
  const states = entries.map(entry => ({ entry, ...machines.stateOf(entry) }))
  const state =
    states.find(({ name, cause }) => name === 'deferring' && cause === 'claimed') ??
    states.find(({ cause }) => cause === 'verified') ??
    states.find(holdsVip) ??
    states[0]
  if (!state) return undefined

  const { name, cause, isContested, entry } = state
  const verifiedBy = cause === 'verified' ? machines.neighbourOf(entry) : undefined
  return { name, cause, ...(verifiedBy && { verifiedBy }), ...(isContested && { isContested }) }
}
