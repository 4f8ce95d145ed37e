import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { arp, bgp, createSpeaker, ndp } from '@carillon/library'
import { Dice } from './generate/dice.ts'

/** The part of the public API that routine seeds use. */
export interface Version {
  readonly name: string
  readonly createSpeaker: typeof createSpeaker
  readonly arp: typeof arp
  readonly ndp: typeof ndp
  readonly bgp: typeof bgp
}

/** Returns the version of the next speaker that starts. */
export type NextVersion = () => Version

export const clusterKinds = ['current', 'previous', 'mixed'] as const
export type ClusterKind = (typeof clusterKinds)[number]

export const currentVersion: Version = { name: 'current', createSpeaker, arp, ndp, bgp }

/** The first two nodes differ. Every later start has a random version, so a restart may upgrade a node or roll it back. */
function mix(seed: number, previous: Version): NextVersion {
  const dice = new Dice(seed)
  const first = seed % 2 === 0 ? [currentVersion, previous] : [previous, currentVersion]
  return () => first.shift() ?? dice.pick([currentVersion, previous])
}

/** @param folder a built checkout of the previous release */
export async function versionsOf(kind: ClusterKind, seed: number, folder: string): Promise<NextVersion> {
  if (kind === 'current') return () => currentVersion

  const library = await import(pathToFileURL(join(folder, 'packages/library/dist/index.js')).href)
  const previous: Version = { ...library, name: 'previous' }
  return kind === 'previous' ? () => previous : mix(seed, previous)
}
