import type { Speaker } from '@carillon/core'
import type { Plan } from '@carillon/model'
import { nearest } from '@carillon/runtime/unstable'
import { isMatched, type VipSelector } from './vip-selector.ts'

/** The selectors in use, by what they limit. */
export type Selectors = Readonly<Record<'health check' | 'hook', readonly VipSelector[]>>

/** Reports a fault for each health check and hook that guards nothing, as after a typing mistake. */
export function reportUnmatchedSelectors(
  { node, events, faults }: Pick<Speaker, 'node' | 'events' | 'faults'>,
  selectors: () => Selectors,
): void {
  let reported: ReadonlySet<string> = new Set()
  events.on('plan:changed', plan => {
    const messages = new Map<string, string[]>()
    for (const [what, list] of Object.entries(selectors()))
      for (const selector of list.filter(each => !each.isFromDhcp && !isMatched(each, plan))) {
        // A fault belongs to an address.
        const [address = '0.0.0.0'] =
          selector.address === undefined ? plan.addresses.keys() : [selector.address]
        messages.set(address, [...(messages.get(address) ?? []), describe(what, selector, node, plan)])
      }
    for (const address of reported) if (!messages.has(address)) faults.resolve(address, 'unmatched')
    const advice = 'correct the IP or Service before the "="'
    for (const [address, texts] of messages)
      faults.report({ address, code: 'unmatched', node, message: [...new Set(texts)].join('; '), advice })
    reported = new Set(messages.keys())
  })
}

function describe(what: string, { address, service = '' }: VipSelector, node: string, plan: Plan): string {
  const similar =
    address === undefined ? nearest(service, plan.services.keys()) : nearest(address, plan.addresses.keys())
  return `a ${what} on ${node} is for ${address ?? service}, which matches no VIP${similar ? ` (did you mean ${similar}?)` : ''}`
}
