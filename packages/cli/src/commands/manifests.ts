import { type ManifestFile, ManifestSource, manifestsOnDisk } from '@carillon/core'
import { inCluster, unusedPaths } from '@carillon/core/unstable'
import type { Snapshot } from '@carillon/model'
import { systemClock } from '@carillon/runtime'
import { abbreviate } from '../announcement-lines.ts'
import { type PasswordFile, PasswordFiles } from '../manifests/password-files.ts'
import { withPasswords } from '../manifests/password-translation.ts'
import { openElbManifests } from '../openelb/openelb-manifests.ts'
import { type Printer, paint } from '../terminal.ts'

/** Options of `readManifests`. */
export interface ManifestOptions {
  readonly manifests: readonly string[]
  readonly recursive?: boolean
  /** For hosts without Kubernetes: nothing that a cluster would add is filled in. */
  readonly standalone?: boolean
  /** Passwords of BGP peers, each as `PEER=FILE` or from the configuration file. */
  readonly bgpPasswordFile?: readonly (string | PasswordFile)[]
}

/** Manifests as read at one point in time. */
export interface Manifests {
  readonly snapshot: Snapshot
  /** The source text, for locating problems. */
  readonly files: readonly ManifestFile[]
}

/**
 * Reads manifests once and, unless `standalone`, fills in what a cluster would add. Warns about paths without
 * relevant objects. Throws `SOURCE_UNREADABLE`, and `USAGE` for invalid arguments.
 *
 * @param known the files, if the caller has read them already
 */
export async function readManifests(
  options: ManifestOptions,
  terminal: Printer,
  known?: readonly ManifestFile[],
): Promise<Manifests> {
  const { manifests: paths, recursive = false, standalone = false, bgpPasswordFile = [] } = options
  const passwords = new PasswordFiles(bgpPasswordFile)
  const files = known ?? (await manifestsOnDisk(paths, { recursive }).read())
  const unchanging = { read: async () => files, watch: async () => async () => {} }
  await using source = new ManifestSource({
    files: unchanging,
    clock: systemClock,
    rereadMs: 0,
    translations: [openElbManifests()],
  })
  const snapshot = await source.start()
  const warning = await unusedPathsWarning(source.usedFiles(), paths)
  if (warning !== undefined) terminal.warn(`${paint(terminal, 'yellow', 'warning')}: ${warning}`)
  const whole = standalone ? snapshot : inCluster(snapshot)
  return { snapshot: withPasswords(whole, await passwords.read()), files }
}

/** Returns a warning for paths without any relevant object, such as the empty output of a failed command. */
export async function unusedPathsWarning(
  usedFiles: readonly string[],
  paths: readonly string[],
): Promise<string | undefined> {
  const unused = await unusedPaths(paths, usedFiles)
  if (unused.length === 0) return undefined
  return `${abbreviate(unused)}: there are no Kubernetes objects of the kinds that Carillon reads`
}
