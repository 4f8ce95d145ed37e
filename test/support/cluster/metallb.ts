import { type ChildProcess, execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { env } from 'node:process'
import { fileURLToPath } from 'node:url'
import { currentImage } from '../../support/current-image.ts'
import type { KubeLab } from '../lab/kube-lab.ts'
import type { KubernetesCluster } from './cluster.ts'

const source = fileURLToPath(new URL('../../support/metallb-speaker/', import.meta.url))

/** Compiles MetalLB's speaker, using Go's build cache, and returns the path of the binary. */
export const metallbSpeaker = (): string =>
  execFileSync('go', ['tool', '-n', 'speaker'], {
    cwd: source,
    env: { ...env, CGO_ENABLED: '0' },
    encoding: 'utf8',
  }).trim()

/** Downloads the pinned MetalLB module, and returns the folder of its source. */
export function metallbSource(): string {
  const words = ['mod', 'download', '-json', 'go.universe.tf/metallb']
  return (JSON.parse(execFileSync('go', words, { cwd: source, encoding: 'utf8' })) as { Dir: string }).Dir
}

const namespace = 'metallb-system'

/** Starts `program`, the result of `metallbSpeaker`, on a node of a lab, with the Pod and the secret of `KubeLab.speaker`. */
export function startMetallbSpeaker(lab: KubeLab, program: string, node: string): ChildProcess {
  const { net, folder } = lab.speakers
  const own = [`--node-name=${node}`, `--pod-name=speaker-${node}`, `--namespace=${namespace}`]
  const gossip = [`--ml-bindaddr=${lab.addressOf(node)}`, '--ml-labels=component=speaker']
  const secret = `--ml-secret-key-path=${join(folder, 'secret')}`
  const config = `--kubeconfig=${join(folder, 'kubeconfig')}`
  return net.spawn(node, program, [...own, ...gossip, secret, config], { stdio: 'ignore' })
}

const name = 'metallb-speaker'
const labels = { component: 'metallb' }

/** `tuned` divides memberlist's probe and gossip timers by 20, which aims at the failover time of Carillon. */
export type MemberlistTimers = 'default' | 'tuned'

/** MetalLB requires every field. All but the first three have memberlist's LAN defaults. */
const tunedMemberlist = {
  ProbeInterval: '50ms',
  ProbeTimeout: '25ms',
  GossipInterval: '10ms',
  TCPTimeout: '10s',
  IndirectChecks: 3,
  RetransmitMult: 4,
  SuspicionMult: 4,
  SuspicionMaxTimeoutMult: 6,
  PushPullInterval: '30s',
  DisableTcpPings: false,
  AwarenessMaxMultiplier: 8,
  GossipNodes: 3,
  GossipToTheDeadTime: '30s',
  GossipVerifyIncoming: true,
  GossipVerifyOutgoing: true,
  EnableCompression: true,
  HandoffQueueDepth: 1024,
  UDPBufferSize: 1400,
  QueueCheckInterval: '30s',
}

const fromField = (variable: string, fieldPath: string): object => ({
  name: variable,
  valueFrom: { fieldRef: { fieldPath } },
})

/** MetalLB's speakers as Pods, so that they get the same CPU share as Carillon's. The binary is mounted from the host. */
function speakerObjects(kubeconfig: string, timers: MemberlistTimers): readonly object[] {
  const image = currentImage
  const settings = `${name}-${timers}`
  const data = {
    secretkey: 'A'.repeat(22),
    ...(timers === 'tuned' && { 'config.json': JSON.stringify(tunedMemberlist) }),
  }
  const speaker = {
    name: 'speaker',
    image,
    command: ['/speaker'],
    args: [
      `--namespace=${namespace}`,
      `--kubeconfig=${kubeconfig}`,
      '--ml-labels=component=metallb',
      '--ml-secret-key-path=/etc/metallb/memberlist',
    ],
    env: [
      fromField('METALLB_NODE_NAME', 'spec.nodeName'),
      fromField('METALLB_POD_NAME', 'metadata.name'),
      fromField('METALLB_ML_BIND_ADDR', 'status.podIP'),
    ],
    resources: { requests: { cpu: '100m' } },
    securityContext: { runAsUser: 0, capabilities: { add: ['NET_RAW'] } },
    volumeMounts: [
      { name: 'program', mountPath: '/speaker', readOnly: true },
      { name: 'credentials', mountPath: dirname(kubeconfig), readOnly: true },
      { name: 'settings', mountPath: '/etc/metallb/memberlist' },
    ],
  }
  const spec = {
    hostNetwork: true,
    terminationGracePeriodSeconds: 0,
    // A speaker lists its peers' Pod IPs at startup, and then only every five minutes. Wait until the IPs are published.
    initContainers: [{ name: 'wait', image, command: ['node', '-e', 'setTimeout(() => {}, 3000)'] }],
    containers: [speaker],
    volumes: [
      { name: 'program', hostPath: { path: metallbSpeaker() } },
      { name: 'credentials', hostPath: { path: dirname(kubeconfig) } },
      { name: 'settings', configMap: { name: settings } },
    ],
  }
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: settings, namespace }, data },
    {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name, namespace },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  ]
}

/**
 * Replaces the running speakers with MetalLB's. Carillon's controller is stopped too, so that its Pod failover
 * cannot help MetalLB; the Services must already have their IPs.
 */
export async function switchToMetallb(cluster: KubernetesCluster, timers: MemberlistTimers): Promise<void> {
  const system = `--namespace=${namespace}`
  const running = ['daemonset/carillon-speaker', 'deployment/carillon-controller', `daemonset/${name}`]
  await cluster.kubectl('delete', ...running, system, '--ignore-not-found', '--cascade=foreground')
  await cluster.apply(...speakerObjects(cluster.kubeconfig(), timers))
  await cluster.kubectl('rollout', 'status', `daemonset/${name}`, system, '--timeout=55s')
}

/** Makes MetalLB's speakers rejoin each other now. They do so when a node's labels change, and otherwise once a minute. */
export async function rejoinMetallb(cluster: KubernetesCluster): Promise<void> {
  await cluster.kubectl('label', 'node', 'n1', '--overwrite', `rejoin=${Date.now()}`)
}
