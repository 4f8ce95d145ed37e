import type { ManifestTranslation } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { type HostSettings, nameOf } from './settings.ts'

const noServices: Snapshot['services'] = []

/** Whether the manifests have a Service that may get a VIP. */
export const hasServices = ({ services }: Snapshot): boolean =>
  services.some(({ spec }) => spec.type === 'LoadBalancer')

/**
 * A node whose manifests have no Service at its start does not accept traffic. It must not announce the Services that appear later, so
 * this translation hides them, and a new node replaces that node.
 */
export class FirstServices implements ManifestTranslation {
  readonly kinds: readonly never[] = []
  /** Resolves if Services appear after the start. */
  readonly appeared: Promise<void>
  #onAppear = (): void => {}
  #areAwaited: boolean | undefined

  constructor() {
    this.appeared = new Promise(resolve => {
      this.#onAppear = resolve
    })
  }

  /** Whether the first snapshot had no Service. */
  get areAwaited(): boolean {
    return this.#areAwaited === true
  }

  translate(snapshot: Snapshot): Snapshot {
    this.#areAwaited ??= !hasServices(snapshot)
    if (!this.#areAwaited || !hasServices(snapshot)) return snapshot
    this.#onAppear()
    return { ...snapshot, services: noServices }
  }
}

/** The remedy for a host that cannot accept the traffic of its Services. */
export const acceptNoneAdvice = (settings: HostSettings): string =>
  `if this host delivers the traffic of its Services by itself, set ${nameOf(settings, 'accept')} to none`

/** Adds that remedy to the error of a start, if the default of `accept` has caused it. */
export function withAcceptAdvice(error: unknown, settings: HostSettings): unknown {
  if (!(error instanceof CarillonError)) return error
  if (error.code !== 'HOST_REFUSES' && error.details.missing !== 'CAP_NET_ADMIN') return error
  return new CarillonError(error.code, `${error.message}; ${acceptNoneAdvice(settings)}`, error.details, {
    cause: error,
  })
}
