import { hostname } from 'node:os'
import { definedFields, isRecord } from '@carillon/runtime/unstable'
import { dump } from 'js-yaml'
import type { HostSettings, HostVip } from '../host/settings.ts'
import type { AddressEntry, ConfigDocument } from './config-shape.ts'
import { defaultOf, flagFields, isSwitch, valueAt } from './flag-fields.ts'

type Fields = Readonly<Record<string, unknown>>

function withValueAt(fields: Fields, [name = '', ...rest]: readonly string[], value: unknown): Fields {
  const inner = isRecord(fields[name]) ? fields[name] : {}
  return { ...fields, [name]: rest.length === 0 ? value : withValueAt(inner, rest, value) }
}

/** The entry of the file for a VIP of the flags. */
const entryOf = ({
  address,
  prefixLength,
  interfaces,
  preferredNodes,
  syncGroup,
}: HostVip): AddressEntry => ({
  address: prefixLength === undefined ? address : `${address}/${prefixLength}`,
  ...definedFields({ layer2: interfaces && { interfaces }, preferredNodes, syncGroup }),
})

function withValues(document: ConfigDocument, { values }: HostSettings): Fields {
  let fields: Fields = { ...document }
  for (const [key, path] of flagFields) {
    const value = values[key]
    const isDefault = value === defaultOf(key) || (key === 'manifests' && values.manifests.length === 0)
    // A flag with the default value still replaces a field.
    if (isDefault && valueAt(document, path) === undefined) continue
    fields = withValueAt(fields, path.split('.'), isSwitch(key) ? value === 'on' : value)
  }
  return fields
}

/** The configuration file that replaces all flags. A host with that file agrees with a host that has the flags. */
export function configText(settings: HostSettings, document: ConfigDocument): string {
  const { addresses = settings.vips?.map(entryOf), name, ...fields } = withValues(document, settings)
  // The default name lets the same file work on every host.
  const ownName = name !== undefined && name !== hostname() ? { name } : {}
  return dump({ ...ownName, ...fields, ...definedFields({ addresses }) }, { noRefs: true, lineWidth: -1 })
}
