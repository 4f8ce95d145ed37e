import type { PlanDocument, Problem } from '@carillon/model'
import { type Manifests, readManifests } from '../commands/manifests.ts'
import { Printer } from '../terminal.ts'
import type { HostSettings } from './settings.ts'

/** The Debian package always names a directory of manifests, so an empty one deserves no warning. */
const silent = new Printer({ print() {}, warn() {}, colour: false })

/** Reads the manifests of a host once. Throws `SOURCE_UNREADABLE`, as the start of its speaker would. */
export const manifestsOf = ({ values: { manifests, recursive } }: HostSettings): Promise<Manifests> =>
  readManifests({ manifests, recursive, standalone: true }, silent)

/** An error for each Service from which hosts withhold an IP, because it does not request that IP. */
export const refusedServices = ({ services }: PlanDocument): readonly Problem[] =>
  services.flatMap(({ namespace, name, reason }): Problem | [] => {
    if (reason?.code !== 'AddressNotRequested') return []
    const { message } = reason
    return { severity: 'error', kind: 'Service', namespace, name, field: '', message, code: 'badValue' }
  })
