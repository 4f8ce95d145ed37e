import type { VipVerdict } from '@carillon/core'
import { findServiceMistakes, mistakeVerdict } from '@carillon/core/unstable'
import type { Plan, Snapshot } from '@carillon/model'
import type { AddressVerdict } from '../verdict-lines.ts'

/** The verdicts of the Kubernetes Services that fail although their VIP works, as `status` has them. */
export function serviceVerdicts(
  plan: Plan,
  snapshot: Snapshot,
  ofVips: ReadonlyMap<string, VipVerdict>,
): readonly AddressVerdict[] {
  const found: AddressVerdict[] = []
  for (const [service, mistake] of findServiceMistakes(plan, snapshot))
    for (const address of plan.services.get(service)?.addresses ?? []) {
      const ofVip = ofVips.get(address)
      const verdict = ofVip && mistakeVerdict(mistake, ofVip)
      if (verdict) found.push({ address, service, ...verdict })
    }
  return found
}
