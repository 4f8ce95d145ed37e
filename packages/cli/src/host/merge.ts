import { defaultOf, flagFields } from '../config/flag-fields.ts'
import type { HostSettings, Origin, PartialSettings, Values } from './settings.ts'

const defaults = Object.fromEntries(flagFields.map(([key]) => [key, defaultOf(key)]))

const allOf = (origin: Origin, { values, vips }: PartialSettings): HostSettings['origins'] => ({
  ...Object.fromEntries(Object.keys(values).map(key => [key, origin])),
  ...(vips && { vips: origin }),
})

/** A flag overrides its field, and a field overrides the default. */
export function merge(flags: PartialSettings, file?: PartialSettings): HostSettings {
  // The systemd unit always names a directory of manifests, so the two lists add up.
  const manifests = [...new Set([...(flags.values.manifests ?? []), ...(file?.values.manifests ?? [])])]
  return {
    ...file,
    values: { ...defaults, ...file?.values, ...flags.values, manifests } as Values,
    vips: flags.vips ?? file?.vips,
    dhcpInterface: flags.dhcpInterface,
    origins: { ...(file && allOf('file', file)), ...allOf('flag', flags) },
    hasFile: file !== undefined,
  }
}
