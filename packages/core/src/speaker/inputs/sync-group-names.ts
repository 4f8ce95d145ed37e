import type { Service } from '@carillon/model'

const renamed = new WeakMap<Service, Service>()
const renamedLists = new WeakMap<readonly Service[], readonly Service[]>()

function withGroupName(service: Service): Service {
  const { metadata } = service
  const name = metadata.annotations['carillon.io/sync-group-name']
  if (!name) return service
  const annotations = { ...metadata.annotations, 'carillon.io/sync-group': name }
  const result = renamed.get(service) ?? { ...service, metadata: { ...metadata, annotations } }
  renamed.set(service, result)
  return result
}

/**
 * Gives each sync group of a configuration file its own name, which does not depend on its members. The hash of the election config
 * knows a group by its first address. Unchanged Services and lists keep their identity.
 */
export function withGroupNames(services: readonly Service[]): readonly Service[] {
  const result = renamedLists.get(services) ?? services.map(withGroupName)
  renamedLists.set(services, result)
  return result
}
