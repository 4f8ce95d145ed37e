import type { Speaker } from '@carillon/core'
import type { Logger } from '@carillon/runtime'

/** Logs each Service that lacks an IP because it does not request it, once for each message. Hosts have no Kubernetes events. */
export function logRefusedServices({ events }: Pick<Speaker, 'events'>, log: Logger): void {
  const logged = new Map<string, string>()
  let isFirst = true
  events.on('plan:changed', plan => {
    const services = isFirst ? plan.services.keys() : plan.changed
    isFirst = false
    for (const service of services) {
      const reason = plan.services.get(service)?.reason
      if (reason?.code !== 'AddressNotRequested') {
        logged.delete(service)
        continue
      }
      if (logged.get(service) !== reason.message) log.error({ service }, reason.message)
      logged.set(service, reason.message)
    }
  })
}
