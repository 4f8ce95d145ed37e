import type { Snapshot } from '@carillon/model'
import { readManifests } from '../commands/manifests.ts'
import type { HostSettings } from '../host/settings.ts'
import { Printer } from '../terminal.ts'

/** The unit always names a directory of manifests, so an empty one deserves no warning. */
const silent = new Printer({ print() {}, warn() {}, colour: false })

/** Reads the manifests of a host once. Throws `SOURCE_UNREADABLE`, as the start of its speaker would. */
export async function manifestsOf({ values: { manifests, recursive } }: HostSettings): Promise<Snapshot> {
  return (await readManifests({ manifests, recursive, standalone: true }, silent)).snapshot
}
