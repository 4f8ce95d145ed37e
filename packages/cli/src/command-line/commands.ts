import { type Command, command } from './command.ts'
import { controlPlaneFlags } from './flags/control-plane.ts'
import { doctorFlags } from './flags/doctor.ts'
import { gossipFlags } from './flags/gossip.ts'
import { clusterFlags, controllerFlags, speakerFlags } from './flags/in-cluster.ts'
import { labFlags } from './flags/lab.ts'
import { migrateFlags } from './flags/migrate.ts'
import { planFlags, validateFlags } from './flags/plan.ts'
import { runFlags } from './flags/run.ts'

export const run: Command = command({
  name: 'run',
  summary: 'Share virtual IPs with other hosts, without Kubernetes',
  help: {
    examples: [
      [
        'Share the VIPs of a configuration file, which is the same on all hosts',
        'run /etc/carillon/carillon.yaml',
      ],
    ],
    page: 'hosts/install.md',
    sample: {
      path: '/etc/carillon/carillon.yaml',
      lines: [
        'peers: [192.168.1.1, 192.168.1.2]',
        'keyFile: /etc/carillon/gossip.key',
        'addresses:',
        '  - address: 192.168.1.240',
        '    healthCheck: tcp://127.0.0.1:80',
      ],
    },
    commonFlags: {
      config: 'configuration file; flags override its fields',
      address: 'virtual IP (VIP) to share (repeatable)',
      gossipJoin: 'another host to join (repeatable)',
      check: 'health check: a URL or the path of a command',
      onMove: 'hook to call when this host takes over a VIP',
      node: 'name of this node (default: the host name)',
      printConfig: 'print these flags as a configuration file',
      gossipKeyFile: 'file with the key that all hosts share',
    } satisfies Partial<Record<keyof typeof runFlags, string>>,
  },
  paths: {
    description: 'configuration file, or manifests',
    missing:
      'specify a configuration file such as /etc/carillon/carillon.yaml, a VIP with --address, or manifests',
  },
  flags: runFlags,
  isDaemon: true,
  run: async (options, terminal, _, origins) =>
    (await import('../commands/run.ts')).run(options, origins, terminal),
})

export const controller: Command = command({
  name: 'controller',
  summary: 'Assign IPs to the LoadBalancer Services of a Kubernetes cluster',
  help: {
    examples: [
      [
        'In the controller Pod: reuse a released IP only after ten minutes',
        'controller --address-reuse-delay 10m',
      ],
    ],
    page: 'kubernetes/install.md',
  },
  flags: controllerFlags,
  isDaemon: true,
  run: async options => (await import('../commands/controller.ts')).controller(options),
})

export const speaker: Command = command({
  name: 'speaker',
  summary: 'Announce LoadBalancer IPs from one node of a Kubernetes cluster',
  help: {
    examples: [
      [
        'In a speaker Pod: take VIPs back 30 seconds after this node rejoins',
        'speaker --node-name node-a --hold-down 30s',
      ],
    ],
    page: 'kubernetes/install.md',
  },
  flags: speakerFlags,
  isDaemon: true,
  run: async options => (await import('../commands/speaker.ts')).speaker(options),
})

export const servicelb: Command = command({
  name: 'servicelb',
  summary: "Publish node IPs as LoadBalancer IPs, like K3s's ServiceLB",
  help: {
    examples: [
      [
        'In a Pod: publish node IPs for the Services of one loadBalancerClass',
        'servicelb --lb-class example.com/nodes',
      ],
    ],
    page: 'migrating/from-k3s.md',
  },
  flags: clusterFlags,
  isDaemon: true,
  run: async options => (await import('../commands/servicelb.ts')).servicelb(options),
})

export const gossip: Command = command({
  name: 'gossip',
  summary: 'Join a gossip cluster and print membership changes as JSON lines',
  help: {
    examples: [
      [
        'Watch members join and fail, from another machine',
        'gossip --join 192.168.1.1 --gossip-key-file gossip.key',
      ],
    ],
    page: 'how-it-works.md',
  },
  flags: gossipFlags,
  isDaemon: true,
  run: async (options, terminal) => (await import('../commands/gossip.ts')).gossip(options, terminal),
})

export const plan: Command = command({
  name: 'plan',
  summary: 'Show which IP each Service would get and which node would announce it (dry run)',
  help: {
    examples: [
      ['Preview the IPs and owners for objects exported from a cluster', 'plan cluster.json'],
      ['Preview them for two hosts without Kubernetes', 'plan ./manifests --standalone --alive lb-a,lb-b'],
    ],
    page: 'hosts/manifests.md',
  },
  flags: planFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/plan.ts')).plan(options, terminal),
})

export const validate: Command = command({
  name: 'validate',
  summary: 'Check a configuration file or manifests for errors, and for Services that would not be served',
  help: {
    examples: [
      ["Check a host's configuration file", 'validate /etc/carillon/carillon.yaml'],
      ['Check a directory of manifests', 'validate ./manifests'],
    ],
    page: 'hosts/configuration.md',
  },
  paths: {
    description: 'configuration file, manifests, or - for standard input',
    missing:
      'specify a configuration file such as /etc/carillon/carillon.yaml, manifests, or - for standard input',
  },
  flags: validateFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/validate.ts')).validate(options, terminal),
})

export const migrate: Command = command({
  name: 'migrate',
  summary: 'Convert OpenELB resources to MetalLB resources, and report what cannot be converted',
  help: {
    examples: [
      ['Convert objects exported from a cluster with OpenELB', 'migrate openelb.json > migrated.yaml'],
    ],
    page: 'migrating/from-openelb.md',
  },
  flags: migrateFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/migrate.ts')).migrate(options, terminal),
})

export const controlPlane: Command = command({
  name: 'control-plane',
  summary: 'Print a static Pod manifest that provides a control plane VIP, even before the cluster exists',
  help: {
    examples: [
      [
        'Write the static Pod for three control plane nodes',
        'control-plane --address 192.168.1.10 --hosts 192.168.1.11,192.168.1.12,192.168.1.13 --gossip-key-file /etc/carillon/gossip.key > carillon-control-plane.yaml',
      ],
    ],
    page: 'kubernetes/control-plane.md',
  },
  flags: controlPlaneFlags,
  run: async (options, terminal) =>
    (await import('../commands/control-plane.ts')).controlPlane(options, terminal),
})

export const doctor: Command = command({
  name: 'doctor',
  summary: 'Check this host: privileges, ports, gossip, ARP conflicts, BGP peers, clock, kernel',
  help: {
    examples: [
      ['As root: check this host and its running speaker', 'doctor'],
      ['Check this host before its speaker starts', 'doctor --config /etc/carillon/carillon.yaml'],
    ],
    page: 'operations/troubleshooting.md',
  },
  flags: doctorFlags,
  run: async (options, terminal, _, origins) =>
    (await import('../commands/doctor.ts')).doctor(options, terminal, origins),
})

export const lab: Command = command({
  name: 'lab',
  summary: 'Run a failover demo with a small cluster, in network namespaces or on simulated machines',
  help: {
    examples: [
      ['Watch a VIP fail over between three nodes', 'lab'],
      ['Fail and restore nodes yourself, in a browser', 'lab --dashboard'],
    ],
    page: 'how-it-works.md',
  },
  flags: labFlags,
  run: async (options, terminal) => (await import('../commands/lab.ts')).lab(options, terminal),
})
