import type { GetStatus } from '../../client.ts'
import type { Options } from './flag.ts'
import { excludeLbFlag, type jsonFlag, lbClassFlag, pathFlags, planningFlags } from './shared.ts'

export const peerFlag = { peer: { value: '<name>', description: 'show only this BGPPeer' } } as const
export const followFlag = {
  follow: { description: 'stream new events until Ctrl-C', default: false },
} as const
export const checkFlag = {
  check: { description: 'exit with 1 if a VIP is down or degraded, or this node is cut off', default: false },
} as const
const ownDrainFlags = {
  dryRun: { description: 'only preview, also with --hold or --release', default: false },
  hold: {
    description: 'drain the speaker on this host: hand its IPs over to other nodes until --release',
  },
  ifSafe: { description: 'with --hold: refuse without asking, and exit with 1, if a VIP would go down' },
  force: { description: 'with --hold: drain without asking, even if a VIP goes down' },
  release: { description: 'undo --hold, so that the node is eligible again' },
  manifests: { value: '<path>', description: 'use manifests instead of a running speaker', type: 'many' },
} as const

type DrainFlags = typeof pathFlags &
  typeof ownDrainFlags &
  typeof planningFlags &
  typeof lbClassFlag &
  typeof excludeLbFlag

export const drainFlags: DrainFlags = {
  ...pathFlags,
  ...ownDrainFlags,
  ...planningFlags,
  ...lbClassFlag,
  ...excludeLbFlag,
}

/** Options of every command that queries a running speaker. */
export type QueryOptions = { readonly getStatus: GetStatus } & Options<typeof jsonFlag>
export type BgpOptions = QueryOptions & Options<typeof peerFlag>
export type EventsOptions = QueryOptions & Options<typeof followFlag>
export type DrainOptions = QueryOptions & Options<DrainFlags>
