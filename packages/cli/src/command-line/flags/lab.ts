import type { Options } from './flag.ts'
import { jsonFlag } from './shared.ts'

const ownFlags = {
  bgp: {
    value: '[router]',
    description:
      'run the BGP demo, in which every node announces the IP to a router (default: whichever router is installed)',
    choices: ['bird', 'frr'],
  },
  pair: { description: 'two nodes instead of three', default: false },
  keep: { description: 'keep the lab running until Ctrl-C', default: false },
  dashboard: {
    description: 'run simulated nodes until Ctrl-C, with a dashboard where you fail and restore them',
    default: false,
  },
} as const

type LabFlags = typeof ownFlags & typeof jsonFlag

export const labFlags: LabFlags = { ...ownFlags, ...jsonFlag }

export type LabOptions = Options<LabFlags>
