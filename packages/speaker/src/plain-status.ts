import type { Speaker, SpeakerStatus } from '@carillon/core'
import type { Messages } from '@carillon/core/unstable'
import type { AddressList } from './addresses/address-list.ts'
import type { AddressSource } from './addresses/address-source.ts'

type ServiceStatus = SpeakerStatus['services'][number]

/**
 * The status of a speaker with an address list: one item of `services` for each key, without namespace and pool.
 *
 * @param of selects a key or an address
 */
export function plainStatus(
  speaker: Speaker,
  { list, source }: { readonly list: AddressList; readonly source: AddressSource },
  messages: Messages,
  of?: string,
): SpeakerStatus {
  const selected = of === undefined ? undefined : list.entries.get(of)
  const [first = of, ...others] = selected?.addresses.map(address => source.idOf(address) ?? address) ?? []
  const status = speaker.status(first)
  const parts = [status, ...others.map(service => speaker.status(service))]
  const byKey = new Map<string, ServiceStatus>()
  for (const service of parts.flatMap(({ services }) => services)) {
    const key = speaker.plan?.services.get(`${service.namespace}/${service.name}`)?.entryKey
    if (key === undefined) continue
    const before = byKey.get(key)
    byKey.set(key, {
      ...(before ?? (of === undefined ? service : withDetails(service, messages))),
      // The name of the sync group is generated from the key.
      ...(service.syncGroup !== undefined && { syncGroup: key, electedBy: key }),
      namespace: '',
      name: key,
      pool: null,
      addresses: [...(before?.addresses ?? []), ...service.addresses],
      verdicts: [...(before?.verdicts ?? []), ...(service.verdicts ?? [])],
      announcements: [...(before?.announcements ?? []), ...service.announcements],
    })
  }
  const members = status.members.map(({ obstacles, ...member }) => ({
    ...member,
    ...(obstacles && { obstacles: obstacles.map(({ advertisement: _, ...obstacle }) => obstacle) }),
  }))
  const faults = parts.flatMap(part => part.faults ?? [])
  return {
    ...status,
    members,
    faults,
    services: [...byKey.values()],
    problems: [
      ...list.invalid.map(({ key: name, ...error }) => ({
        severity: 'error' as const,
        kind: 'Address',
        name,
        ...error,
      })),
      ...status.problems,
    ],
  }
}

/** Without a `detail`, `carillon explain` would print its own text for operators. */
const withDetails = (service: ServiceStatus, messages: Messages): ServiceStatus => ({
  ...service,
  silent: service.silent.map(node => {
    const { sentence, advice } = messages.reason(node.because, node.protocol)
    return { detail: `${sentence}; ${advice}`, ...node }
  }),
})
