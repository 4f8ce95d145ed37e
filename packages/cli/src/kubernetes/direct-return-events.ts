import type { DirectReturnStatus, Source, Speaker } from '@carillon/core'
import type { EventRecorder } from '@carillon/kubernetes'
import { aboutService, eventReasons } from '@carillon/kubernetes/unstable'
import type { Service } from '@carillon/model'
import { serviceKey, serviceOf } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce, hasEbpfDataPlane } from '@carillon/runtime/unstable'
import { ebpfEffects } from '../ebpf-data-plane.ts'
import { eventWriters } from './event-writer.ts'

/** Options of `recordDirectReturnEvents`. */
export interface DirectReturnEventsOptions {
  readonly node: string
  readonly clock: Clock
  readonly speaker: Pick<Speaker, 'plan' | 'links' | 'events'>
  readonly source: Pick<Source, 'current'>
  readonly direct: { status(): readonly DirectReturnStatus[] }
  readonly recorder: Pick<EventRecorder, 'record'>
}

/** With `--direct-return all`, every Service gets an event, and the recorder drops events that arrive faster. */
const batchSize = 4
const batchMs = 1000

/**
 * Records a Warning for each DSR Service while this node has an eBPF data plane. It is no fault, because
 * clients still reach the VIP.
 */
export function recordDirectReturnEvents(options: DirectReturnEventsOptions): Disposable {
  const { node, clock, speaker, source, direct, recorder } = options
  const recorded = new Set<string>()
  const batches = new Debounce(clock, recordBatch)

  /** Every node of a cluster may have the data plane, so a node reports only Services that it owns or runs. */
  function affectedServices(): ReadonlyMap<string, Service> {
    if (!hasEbpfDataPlane(speaker.links)) return new Map()
    const snapshot = source.current()
    const writerOf = eventWriters(speaker, snapshot)
    const localSlices = snapshot.endpointSlices.filter(({ endpoints }) =>
      endpoints.some(({ nodeName }) => nodeName === node),
    )
    const withLocalPod = new Set(localSlices.map(serviceOf))
    const withDsr = new Set(direct.status().map(({ service }) => service))

    const affected = new Map<string, Service>()
    for (const service of snapshot.services) {
      const key = serviceKey(service)
      if (!withDsr.has(key)) continue
      if (writerOf(key) === node || withLocalPod.has(key)) affected.set(key, service)
    }
    return affected
  }

  function recordBatch(): void {
    const affected = affectedServices()
    for (const key of recorded) if (!affected.has(key)) recorded.delete(key)

    const due = [...affected].filter(([key]) => !recorded.has(key))
    for (const [key, service] of due.slice(0, batchSize)) {
      recorded.add(key)
      recorder.record({
        about: aboutService(service),
        type: 'Warning',
        reason: eventReasons.dsrPathFailed,
        message: ebpfEffects.directReturn,
      })
    }
    if (due.length > batchSize) batches.within(batchMs)
  }

  // A new interface causes a plan too.
  const planChanged = (): void => batches.within(batchMs)
  speaker.events.on('plan:changed', planChanged)
  return {
    [Symbol.dispose]() {
      speaker.events.off('plan:changed', planChanged)
      batches.cancel()
    },
  }
}
