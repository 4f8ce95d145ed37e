import type { AnnouncerContext, AnnouncerFactory, BuiltInFactory } from '@carillon/model'
import { checkKnownOptions } from '@carillon/runtime/unstable'
import { VrrpAnnouncer } from './announcer.ts'
import { parseOptions, type VrrpOptions } from './options.ts'

const optionNames = Object.keys({
  virtualRouterIds: true,
  version: true,
  intervalMs: true,
  preempt: true,
} satisfies Record<keyof VrrpOptions, true>)
const aliases = { vrid: 'virtualRouterIds', advertInt: 'intervalMs' }

/**
 * Uses VRRP to decide which node announces each address. `answering` is a layer 2 announcer, such as `arp()`
 * or `ndp()` from `carillon/arp`, and receives the addresses for which this node is the active router. Throws
 * a `TypeError` for an unknown option, and `BAD_OPTIONS` for an invalid value.
 */
export function vrrp(answering: AnnouncerFactory, options: VrrpOptions): BuiltInFactory {
  checkKnownOptions('vrrp', options, optionNames, aliases)
  const settings = parseOptions(options)
  return (context: AnnouncerContext) => new VrrpAnnouncer(answering(context), settings, context)
}
