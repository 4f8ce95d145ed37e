import type { Speaker } from '@carillon/core'
import { servedAddresses } from '../accept/targets.ts'
import type { KernelRefusal, ReportRefusals } from './kernel-refusal.ts'

type FollowedSpeaker = Pick<Speaker, 'node' | 'faults' | 'plan' | 'events'>

const advice = 'the speaker keeps retrying; docs/operations/checklist.md lists what each feature needs'

/** Turns the refusals of all components of a node into faults: one for each affected VIP, which names all its refused features. */
export class KernelFaults {
  /** By reporter. A reporter without refusals has no entry. */
  readonly #refusals = new Map<ReportRefusals, readonly KernelRefusal[]>()
  #speaker: FollowedSpeaker | undefined
  #reported: Iterable<string> = []

  /** The `reportRefusals` option for one component. */
  reporter(): ReportRefusals {
    const report: ReportRefusals = refusals => {
      if (refusals.length === 0 && !this.#refusals.has(report)) return
      if (refusals.length === 0) this.#refusals.delete(report)
      else this.#refusals.set(report, refusals)
      this.#update()
    }
    return report
  }

  /** Starts reporting. The components exist before their speaker, so they may already have refusals. */
  follow(speaker: FollowedSpeaker): void {
    this.#speaker = speaker
    speaker.events.on('plan:changed', () => {
      if (this.#refusals.size > 0) this.#update()
    })
  }

  #update(): void {
    if (!this.#speaker?.plan) return
    const { node, faults, plan } = this.#speaker
    const texts = new Map<string, string[]>()
    for (const { feature, cause, addresses } of [...this.#refusals.values()].flat())
      for (const address of addresses ?? servedAddresses(plan).map(served => served.address))
        texts.set(address, [...(texts.get(address) ?? []), `cannot set up ${feature}: ${cause}`])
    for (const address of this.#reported) if (!texts.has(address)) faults.resolve(address, 'kernel')
    for (const [address, own] of texts)
      faults.report({ address, code: 'kernel', node, message: `node "${node}" ${own.join('; ')}`, advice })
    this.#reported = [...texts.keys()]
  }
}
