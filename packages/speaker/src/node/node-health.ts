import { HostHealth } from '@carillon/host'
import type { Clock } from '@carillon/runtime'
import type { HealthChecks, NodeOptions } from './options.ts'

/** Combines the health checks of a node with its drain state. A witness is permanently drained. */
export function nodeHealth(
  { health, isWitness = false, isDrained }: NodeOptions,
  clock: Clock,
): Required<HealthChecks> {
  const drain = new HostHealth({ clock, checks: [], ...(isDrained && { isDrained }) })
  health?.events.on('health:changed', () => drain.events.emit('health:changed'))
  return {
    events: drain.events,
    get isDrained() {
      return isWitness || drain.isDrained || health?.isDrained === true
    },
    failureOf: (service, address) => health?.failureOf(service, address),
    isBusy: (service, address) => health?.isBusy?.(service, address) ?? false,
    async start() {
      await Promise.all([drain.start(), health?.start?.()])
    },
    [Symbol.dispose]() {
      drain[Symbol.dispose]()
      health?.[Symbol.dispose]?.()
    },
  }
}
