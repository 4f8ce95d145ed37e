import type { Options } from './flag.ts'
import { jsonFlag, passwordFlag, pathFlags, speakerHttpFlag } from './shared.ts'

const ownFlags = {
  all: { description: 'also show the checks that passed or were skipped', default: false },
  config: {
    value: '<file>',
    description: 'configuration file to check (default: the settings of the running speaker)',
  },
  manifests: { value: '<path>', description: 'same as --filename', type: 'many' },
  node: {
    value: '<name>',
    description: 'name of this node (default: from the running speaker, or the host name)',
    type: 'name',
  },
  gossipBind: {
    value: '<address[:port]>',
    description: 'gossip listen address (UDP and TCP)',
    default: '0.0.0.0:7946',
  },
  gossipJoin: {
    value: '<address[:port]>',
    description: 'gossip member to probe (repeatable)',
    type: 'many',
  },
  gossipKeyFile: {
    value: '<file>',
    description: 'file with the gossip encryption key, as for "carillon run"',
  },
  gossipLabel: { value: '<text>', description: 'gossip label, as for "carillon run"' },
  kubeconfig: {
    value: '<file>',
    description:
      "kubeconfig of the cluster to check for K3s's ServiceLB and for Ingress backends (default: in-cluster configuration)",
  },
  address: {
    value: '<address>',
    description: 'IP to probe by ARP for conflicts (repeatable)',
    type: 'many',
  },
} as const

type DoctorFlags = typeof speakerHttpFlag &
  typeof pathFlags &
  typeof ownFlags &
  typeof passwordFlag &
  typeof jsonFlag

export const doctorFlags: DoctorFlags = {
  ...speakerHttpFlag,
  ...pathFlags,
  ...ownFlags,
  ...passwordFlag,
  ...jsonFlag,
}

export type DoctorOptions = Options<DoctorFlags>
