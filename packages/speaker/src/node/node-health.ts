import { HostHealth } from '@carillon/host'
import type { LocalDelivery } from '@carillon/host/accept'
import type { ReportRefusals } from '@carillon/host/unstable'
import type { Clock } from '@carillon/runtime'
import { DeliveryHealth } from './delivery-health.ts'
import type { HealthChecks, NodeOptions } from './options.ts'

/** Combines the health checks of a node with its drain state and with the refusals of its local delivery. A witness is permanently drained. */
export function nodeHealth(
  { health, isWitness = false, isDrained }: NodeOptions,
  clock: Clock,
  delivery: LocalDelivery | undefined,
  reportRefusals: ReportRefusals,
): Required<HealthChecks> {
  const drain = new HostHealth({ clock, checks: [], ...(isDrained && { isDrained }) })
  const changed = (addresses?: Iterable<string>): void => void drain.events.emit('health:changed', addresses)
  health?.events.on('health:changed', changed)
  const refused = delivery && new DeliveryHealth(delivery, reportRefusals, changed)
  return {
    events: drain.events,
    get checks() {
      return health?.checks ?? []
    },
    get selfChecked() {
      return health?.selfChecked ?? []
    },
    recheck: async addresses => health?.recheck?.(addresses),
    get staleReason() {
      return health?.staleReason
    },
    get isDrained() {
      return isWitness || drain.isDrained || health?.isDrained === true
    },
    failureOf: (service, address) => refused?.failureOf(address) ?? health?.failureOf(service, address),
    isBusy: (service, address) =>
      refused?.failureOf(address) === undefined && health?.isBusy?.(service, address) === true,
    isStrict: (service, address) => health?.isStrict?.(service, address) === true,
    isChecked: address => health?.isChecked?.(address) === true,
    async start() {
      await Promise.all([drain.start(), health?.start?.()])
    },
    [Symbol.dispose]() {
      drain[Symbol.dispose]()
      health?.[Symbol.dispose]?.()
    },
  }
}
