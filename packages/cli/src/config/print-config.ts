import { hostname } from 'node:os'
import { dump } from 'js-yaml'
import type { AddressManifests } from '../manifests/address-manifests.ts'
import { entryOf } from './config-vips.ts'
import { withFlags } from './flag-fields.ts'
import type { Config } from './read-config.ts'

/** The configuration file that replaces all flags. A host with that file agrees with a host that has the flags. */
export function configText({ options, document }: Config, addresses: AddressManifests | undefined): string {
  const { addresses: listed = addresses?.vips.map(entryOf), name, ...fields } = withFlags(document, options)
  // The default name lets the same file work on every host.
  const ownName = name !== undefined && name !== hostname() ? { name } : {}
  return dump(
    { ...ownName, ...fields, ...(listed !== undefined && { addresses: listed }) },
    { noRefs: true, lineWidth: -1 },
  )
}
