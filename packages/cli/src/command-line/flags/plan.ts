import type { Options } from './flag.ts'
import {
  excludeLbFlag,
  jsonFlag,
  lbClassFlag,
  manifestsFlag,
  passwordFlag,
  pathFlags,
  planningFlags,
} from './shared.ts'

const spreadFlag = {
  spread: { description: 'plan as if the speakers ran with --spread', default: false },
} as const

/** The flags of `carillon run` that decide whether it accepts a configuration file. */
const hostFlags = {
  gossipKeyFile: {
    value: '<file>',
    description: 'file with the gossip encryption key, as for "carillon run"',
  },
  gossipJoin: {
    value: '<address[:port]>',
    description: 'another host, as for "carillon run" (repeatable)',
    type: 'many',
  },
} as const

type ManifestFlags = typeof pathFlags &
  typeof manifestsFlag &
  typeof planningFlags &
  typeof lbClassFlag &
  typeof excludeLbFlag &
  typeof passwordFlag &
  typeof jsonFlag

const manifestFlags: ManifestFlags = {
  ...pathFlags,
  ...manifestsFlag,
  ...planningFlags,
  ...lbClassFlag,
  ...excludeLbFlag,
  ...passwordFlag,
  ...jsonFlag,
}

/** Flags of `carillon validate`. */
export const validateFlags: ManifestFlags & typeof hostFlags = { ...manifestFlags, ...hostFlags }

export const planFlags: ManifestFlags & typeof spreadFlag = { ...manifestFlags, ...spreadFlag }

export type ValidateOptions = Options<typeof validateFlags>
export type PlanOptions = Options<typeof planFlags>
