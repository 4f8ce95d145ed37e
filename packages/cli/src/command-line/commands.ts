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
  flags: runFlags,
  isDaemon: true,
  run: async (options, terminal, _, origins) =>
    (await import('../commands/run.ts')).run(options, origins, terminal),
})

export const controller: Command = command({
  name: 'controller',
  summary: 'Assign IPs to the LoadBalancer Services of a Kubernetes cluster',
  flags: controllerFlags,
  isDaemon: true,
  run: async options => (await import('../commands/controller.ts')).controller(options),
})

export const speaker: Command = command({
  name: 'speaker',
  summary: 'Announce LoadBalancer IPs from one node of a Kubernetes cluster',
  flags: speakerFlags,
  isDaemon: true,
  run: async options => (await import('../commands/speaker.ts')).speaker(options),
})

export const servicelb: Command = command({
  name: 'servicelb',
  summary: "Publish node IPs as LoadBalancer IPs, like K3s's ServiceLB",
  flags: clusterFlags,
  isDaemon: true,
  run: async options => (await import('../commands/servicelb.ts')).servicelb(options),
})

export const gossip: Command = command({
  name: 'gossip',
  summary: 'Join a gossip cluster and print membership changes as JSON lines',
  flags: gossipFlags,
  isDaemon: true,
  run: async (options, terminal) => (await import('../commands/gossip.ts')).gossip(options, terminal),
})

export const plan: Command = command({
  name: 'plan',
  summary: 'Show which IP each Service would get and which node would announce it (dry run)',
  flags: planFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/plan.ts')).plan(options, terminal),
})

export const validate: Command = command({
  name: 'validate',
  summary: 'Check manifests or a configuration file for errors, and for Services that would not be served',
  flags: validateFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/validate.ts')).validate(options, terminal),
})

export const migrate: Command = command({
  name: 'migrate',
  summary: 'Convert OpenELB resources to MetalLB resources, and report what cannot be converted',
  flags: migrateFlags,
  isFilter: true,
  run: async (options, terminal) => (await import('../commands/migrate.ts')).migrate(options, terminal),
})

export const controlPlane: Command = command({
  name: 'control-plane',
  summary: 'Print a static Pod manifest that provides a control plane VIP, even before the cluster exists',
  flags: controlPlaneFlags,
  run: async (options, terminal) =>
    (await import('../commands/control-plane.ts')).controlPlane(options, terminal),
})

export const doctor: Command = command({
  name: 'doctor',
  summary: 'Check this host: privileges, ports, gossip, ARP conflicts, BGP peers, clock, kernel',
  flags: doctorFlags,
  run: async (options, terminal) => (await import('../commands/doctor.ts')).doctor(options, terminal),
})

export const lab: Command = command({
  name: 'lab',
  summary: 'Run a failover demo with a small cluster, in network namespaces or on simulated machines',
  flags: labFlags,
  run: async (options, terminal) => (await import('../commands/lab.ts')).lab(options, terminal),
})
