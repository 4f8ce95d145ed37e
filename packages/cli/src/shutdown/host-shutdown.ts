import { existsSync } from 'node:fs'
import { childEnvironment, socketsIn } from '@carillon/host/unstable'
import type { Node, Snapshot } from '@carillon/model'
import { fileText } from '../doctor/probe/proc.ts'

/** The port of the kubelet's API, unless it is configured otherwise. */
const KUBELET_PORT = 10250
const LISTEN = '0A'

/** Timeout for systemctl, in milliseconds. */
const systemdTimeoutMs = 400

/** Whether a Node is cordoned, or its kubelet reports a graceful node shutdown. */
export function isLeaving({ spec, status }: Node): boolean {
  const stops = status.conditions.some(
    ({ type, message }) => type === 'Ready' && message?.includes('node is shutting down') === true,
  )
  return spec.unschedulable || stops
}

/** Whether a program listens on a port, by a table of /proc/net. */
export const listens = (table: string, port: number): boolean =>
  socketsIn(table, LISTEN).some(([, at]) => at === port)

async function kubeletRuns(): Promise<boolean> {
  const tables = await Promise.all(['tcp', 'tcp6'].map(name => fileText(`/proc/self/net/${name}`)))
  return tables.some(table => listens(table ?? '', KUBELET_PORT))
}

/** Whether systemd is shutting this host down. False where it does not run, as in a container. */
async function systemdStops(): Promise<boolean> {
  if (!existsSync('/run/systemd/system')) return false
  // The Debian package's unit writes this file, because systemd only responds to root once D-Bus has stopped.
  if (existsSync(`${process.env.RUNTIME_DIRECTORY}/host-stops`)) return true
  // Loaded lazily; the bundled program cannot use a dynamic import here.
  const { execFile } = process.getBuiltinModule('node:child_process')
  const options = { timeout: systemdTimeoutMs, env: childEnvironment() }
  return new Promise(resolve => {
    // It exits with 1 in every state but `running`.
    execFile('systemctl', ['is-system-running'], options, (_, stdout) =>
      resolve(stdout.trim() === 'stopping'),
    )
  })
}

/**
 * Whether systemd stops this service in order to start it again. The Debian package's unit writes this file. It cannot use
 * `RestartKillSignal`, because an upgrade would send that signal to an older process, which ends without a handover.
 */
export function systemdRestarts(): boolean {
  const folder = process.env.RUNTIME_DIRECTORY
  return folder !== undefined && existsSync(`${folder}/restarts`)
}

/** Distinguishes a shutdown of the whole host from a restart of this process. */
export class HostShutdown {
  readonly #node: string
  readonly #snapshot: () => Snapshot
  #hadKubelet: Promise<boolean> | undefined

  constructor(node: string, snapshot: () => Snapshot) {
    this.#node = node
    this.#snapshot = snapshot
  }

  /** For a Pod: remembers whether a kubelet runs. When the whole host shuts down, the kubelet exits before its Pods. */
  watchKubelet(): void {
    this.#hadKubelet = kubeletRuns()
  }

  /** Whether the host is shutting down or being drained, rather than only this process stopping. */
  async begun(): Promise<boolean> {
    const own = this.#snapshot().nodes.find(({ metadata }) => metadata.name === this.#node)
    if (own && isLeaving(own)) return true
    if ((await this.#hadKubelet) && !(await kubeletRuns())) return true
    return systemdStops()
  }
}
