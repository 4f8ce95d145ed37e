import type { LocalDelivery } from '@carillon/host/accept'
import type { ReportRefusals } from '@carillon/host/unstable'
import { kernelRefusalReason, sameMap } from '@carillon/runtime/unstable'

/** The VIPs that this host cannot accept because its kernel refuses them. They fail over as after a failed health check. */
export class DeliveryHealth {
  #failures: ReadonlyMap<string, string> = new Map()

  constructor(delivery: LocalDelivery, report: ReportRefusals, changed: () => void) {
    delivery.events.on('acceptance:changed', () => {
      const refusals = delivery.refusals()
      report(refusals)
      const failures = new Map<string, string>()
      for (const { feature, addresses = [] } of refusals)
        for (const address of addresses)
          if (!delivery.isSetUp(address)) failures.set(address, kernelRefusalReason(feature))
      if (sameMap(failures, this.#failures)) return
      this.#failures = failures
      changed()
    })
  }

  failureOf(address: string): string | undefined {
    return this.#failures.get(address)
  }
}
