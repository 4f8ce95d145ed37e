import type { EgressStatus, Source, Speaker } from '@carillon/core'
import { type Egress, type EgressState, egressStatus } from '@carillon/host/egress'
import type { EventRecorder } from '@carillon/kubernetes'
import { aboutService, eventReasons } from '@carillon/kubernetes/unstable'
import { serviceKey } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { egressOn } from '../ebpf-data-plane.ts'
import { eventWriters } from './event-writer.ts'

/** Options of `recordEgressEvents`. */
export interface EgressEventsOptions {
  readonly node: string
  readonly clock: Clock
  readonly speaker: Pick<Speaker, 'plan' | 'links'>
  readonly source: Pick<Source, 'current'>
  readonly egress: Pick<Egress, 'events' | 'status'>
  readonly recorder: Pick<EventRecorder, 'record'>
}

/** A new Service waits for its address and its owner, so their absence gets a Warning only after this time. */
const graceMs = 10_000

/** Records a Service's egress IP, or the reason why it has none, as Kubernetes events. */
export function recordEgressEvents(options: EgressEventsOptions): Disposable {
  const { node, clock, speaker, source, egress, recorder } = options
  /** The last message of each Service. */
  const recorded = new Map<string, string>()
  /** When the grace period ends, for each Service without an address or an owner. */
  let graceEnds: ReadonlyMap<string, number> = new Map()
  const graceTimer = new Debounce(clock, update)

  function update(): void {
    const snapshot = source.current()
    const writerOf = eventWriters(speaker, snapshot)
    const state = egress.status()
    const entries = egressOn(speaker.links, egressStatus(snapshot, state))
    const now = clock.now()
    graceEnds = new Map(
      entries
        .filter(({ cause }) => cause === 'pending')
        .map(({ service }) => [service, graceEnds.get(service) ?? now + graceMs]),
    )

    for (const entry of entries) {
      const { service, because } = entry
      if (writerOf(service) !== node && !isKnownOnlyTo(node, entry, state)) {
        recorded.delete(service)
        continue
      }

      const remainingMs = (graceEnds.get(service) ?? now) - now
      if (remainingMs > 0) {
        graceTimer.within(remainingMs)
        continue
      }

      const message = messageOf(entry)
      if (message === undefined || recorded.get(service) === message) continue
      recorded.set(service, message)
      const found = snapshot.services.find(candidate => serviceKey(candidate) === service)
      if (!found) continue
      recorder.record({
        about: aboutService(found),
        type: because === undefined ? 'Normal' : 'Warning',
        reason: because === undefined ? eventReasons.egressAssigned : eventReasons.egressFailed,
        message,
      })
    }
  }

  egress.events.on('egress:settled', update)
  return {
    [Symbol.dispose]() {
      egress.events.off('egress:settled', update)
      graceTimer.cancel()
    },
  }
}

/** Only the node of a Pod knows that the Pod's traffic bypasses its rules, or meets an eBPF data plane. */
function isKnownOnlyTo(node: string, { service, pods, cause }: EgressStatus, state: EgressState): boolean {
  if (cause === 'ebpfDataPlane') return state.pods.some(pod => pod.service === service && pod.node === node)
  return pods.some(({ address }) => state.unseen?.has(address))
}

function messageOf({ pods, because }: EgressStatus): string | undefined {
  if (because !== undefined) return because
  if (pods.length === 0) return undefined
  const sources = new Set(pods.map(({ source }) => source))
  return `its Pods use the egress IP ${[...sources].join(', ')}`
}
