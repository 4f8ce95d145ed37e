import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Machine } from './machine.ts'

/** The socket of the containerd that has its files in this folder. */
export const containerdSocket = (folder: string): string => join(folder, 'containerd.sock')

/** The CNI configuration of the containerd that has its files in this folder. containerd reloads the file when it changes. */
export const cniConfigFile = (folder: string): string => join(folder, 'cni', '10-pods.conflist')

/**
 * The CNI plugin of a node: a shared bridge, or a point-to-point link per Pod with masquerading. With `none`, the node is not
 * Ready until the caller writes `cniConfigFile`.
 */
export type PodNetworking = 'bridge' | 'ptp' | 'none'

/** Starts containerd with a Pod network and imports the image archives. */
export async function startContainerd(
  machine: Machine,
  {
    folder,
    podCidrs,
    networking = 'bridge',
  }: {
    readonly folder: string
    readonly podCidrs: readonly string[]
    readonly networking?: PodNetworking
  },
  images: readonly string[],
): Promise<void> {
  const cni = dirname(cniConfigFile(folder))
  mkdirSync(cni, { recursive: true })
  const ipam = {
    type: 'host-local',
    dataDir: join(folder, 'ipam'),
    ranges: podCidrs.map(subnet => [{ subnet }]),
    routes: [{ dst: '0.0.0.0/0' }, { dst: '::/0' }],
  }
  const plugins = {
    bridge: { type: 'bridge', bridge: 'cni0', isGateway: true, hairpinMode: true, ipam },
    ptp: { type: 'ptp', ipMasq: true, ipam },
  }
  /** For the `hostPort` of a Pod. */
  const ports = { type: 'portmap', capabilities: { portMappings: true } }
  if (networking !== 'none')
    writeFileSync(
      cniConfigFile(folder),
      JSON.stringify({ cniVersion: '0.4.0', name: 'pods', plugins: [plugins[networking], ports] }),
    )
  const socket = containerdSocket(folder)
  const config = join(folder, 'containerd.toml')
  // restrict_oom_score_adj: without it, no container starts on hosts where runc may not lower the score.
  writeFileSync(
    config,
    `version = 2
root = "${join(folder, 'containerd')}"
state = "${join(folder, 'state')}"
[grpc]
address = "${socket}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "${cni}"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
`,
  )
  machine.start(join(folder, 'containerd.log'), 'containerd', ['--config', config])
  await machine.run('sh', [
    '-ec',
    'for _ in $(seq 100); do ctr -a "$1" version >/dev/null 2>&1 && break; sleep 0.1; done',
    'sh',
    socket,
  ])
  for (const file of images) await importImages(machine, folder, file)
}

/** Imports an image archive into the containerd whose files are in `folder`. */
export async function importImages(machine: Machine, folder: string, archive: string): Promise<void> {
  const words = ['-a', containerdSocket(folder), '--namespace', 'k8s.io', 'images', 'import', archive]
  await machine.run('ctr', words, 120)
}
