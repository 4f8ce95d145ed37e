import { byName, diffLists, objectKey } from '@carillon/runtime/unstable'
import type { LabelMap } from '../config/config.ts'
import type { Namespace } from '../resources/namespace.ts'
import type { Service } from '../resources/service.ts'
import { type ClassOptions, parseServiceRequest } from './service-request.ts'
import { byAllocationOrder, labelsOf, ServiceState } from './service-state.ts'

/** The changes of an update. */
export interface StateChanges {
  readonly removed: readonly ServiceState[]
  /** Whether any Service was added, removed or modified, or the labels of its Namespace changed. */
  readonly isChanged: boolean
}

/** The states of all Services, in the orders in which they get their addresses. */
export class ServiceStates {
  readonly #options: ClassOptions
  readonly #standalone: boolean
  readonly #states = new Map<string, ServiceState>()
  /** By name. */
  #sorted: readonly ServiceState[] = []
  #adopting: readonly ServiceState[] = []
  #inAllocationOrder: readonly ServiceState[] = []
  readonly #labels = new Map<string, LabelMap>()
  #services: readonly Service[] = []
  #namespaces: readonly Namespace[] = []

  constructor(options: ClassOptions, standalone: boolean) {
    this.#options = options
    this.#standalone = standalone
  }

  /** By name. */
  get all(): readonly ServiceState[] {
    return this.#sorted
  }

  /** The Services with current or former addresses to adopt, those with the most status addresses first. */
  get adopting(): readonly ServiceState[] {
    return this.#adopting
  }

  /** All Services, in allocation order. */
  get inAllocationOrder(): readonly ServiceState[] {
    return this.#inAllocationOrder
  }

  get(key: string): ServiceState | undefined {
    return this.#states.get(key)
  }

  update(services: readonly Service[], namespaces: readonly Namespace[]): StateChanges {
    const isRelabelled = this.#updateLabels(namespaces)
    const { removed, added } = diffLists(this.#services, services)
    this.#services = services
    const gone = new Set<ServiceState>()
    for (const service of removed) {
      const state = this.#states.get(objectKey(service.metadata))
      if (state?.service === service) gone.add(state)
    }
    const fresh: ServiceState[] = []
    for (const service of added) {
      const request = parseServiceRequest(service, this.#options, this.#standalone)
      const known = this.#states.get(objectKey(service.metadata))
      if (known) {
        gone.delete(known)
        known.service = service
        known.request = request
        continue
      }
      const state = new ServiceState(service, request, this.#labels.get(service.metadata.namespace))
      this.#states.set(state.key, state)
      fresh.push(state)
    }
    for (const state of gone) this.#states.delete(state.key)
    if (gone.size + fresh.length > 0)
      this.#sorted = [...this.#sorted.filter(state => !gone.has(state)), ...fresh].sort(byName)
    const isChanged = removed.length + added.length > 0
    if (isChanged) {
      this.#adopting = this.#sorted
        .filter(({ request: { status, former } }) => status.length + former.length > 0)
        .sort((a, b) => b.request.status.length - a.request.status.length)
      this.#inAllocationOrder = [...this.#sorted].sort(byAllocationOrder)
    }
    return { removed: [...gone], isChanged: isChanged || isRelabelled }
  }

  /** Updates the Namespace labels. Returns whether any Service is affected. */
  #updateLabels(namespaces: readonly Namespace[]): boolean {
    const { removed, added } = diffLists(this.#namespaces, namespaces)
    this.#namespaces = namespaces
    for (const { metadata } of removed) this.#labels.delete(metadata.name)
    for (const namespace of added) this.#labels.set(namespace.metadata.name, labelsOf(namespace))
    const changed = new Set([...removed, ...added].map(({ metadata }) => metadata.name))
    if (changed.size === 0) return false
    const relabelled = this.#sorted.filter(state => changed.has(state.namespace))
    for (const state of relabelled) state.namespaceLabels = this.#labels.get(state.namespace)
    return relabelled.length > 0
  }
}
