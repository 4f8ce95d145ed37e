import type { Speaker, SpeakerStatus } from '@carillon/core'
import { reasonText } from '@carillon/model'
import type { AddressList } from './addresses/address-list.ts'
import type { AddressSource } from './addresses/address-source.ts'
import { type Reword, rewordAll } from './wording.ts'

type ServiceStatus = SpeakerStatus['services'][number]

/**
 * The status of a speaker with an address list: one item of `services` for each key, without namespace and pool.
 *
 * @param of selects a key or an address
 */
export function plainStatus(
  speaker: Speaker,
  { list, source }: { readonly list: AddressList; readonly source: AddressSource },
  reword: Reword,
  of?: string,
): SpeakerStatus {
  const selected = of === undefined ? undefined : list.entries.get(of)
  const [first = of, ...others] =
    selected?.addresses.map(address => source.serviceOf(address) ?? address) ?? []
  const status = speaker.status(first)
  const parts = [status, ...others.map(service => speaker.status(service))]
  const byKey = new Map<string, ServiceStatus>()
  for (const service of parts.flatMap(({ services }) => services)) {
    const key = source.addressList.entries.get(`${service.namespace}/${service.name}`)?.key
    if (key === undefined) continue
    const before = byKey.get(key)
    byKey.set(key, {
      ...(before ?? rewordAll(of === undefined ? service : withDetails(service), reword)),
      namespace: '',
      name: key,
      pool: null,
      addresses: [...(before?.addresses ?? []), ...service.addresses],
      announcements: [...(before?.announcements ?? []), ...service.announcements],
    })
  }
  const problems = status.problems.map(problem =>
    problem.name.startsWith('host-addresses')
      ? { ...problem, kind: 'Speaker', name: status.node, field: 'addresses' }
      : problem,
  )
  const members = status.members.map(({ obstacles, ...member }) => ({
    ...member,
    ...(obstacles && { obstacles: obstacles.map(({ advertisement: _, ...obstacle }) => obstacle) }),
  }))
  const faults = parts.flatMap(part => part.faults ?? [])
  return {
    ...rewordAll({ ...status, services: [], pools: [], members, faults }, reword),
    services: [...byKey.values()],
    problems: [
      ...list.invalid.map(({ key: name, ...error }) => ({
        severity: 'error' as const,
        kind: 'Address',
        name,
        ...error,
      })),
      ...rewordAll(problems, reword),
    ],
  }
}

/** Without a `detail`, `carillon explain` would print its own text for operators. */
const withDetails = (service: ServiceStatus): ServiceStatus => ({
  ...service,
  silent: service.silent.map(node => {
    const { sentence, advice } = reasonText(node.because, node.protocol)
    return { detail: `${sentence}; ${advice}`, ...node }
  }),
})
