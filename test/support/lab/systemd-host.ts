import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { execute, type LabNet, type Outcome } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'

const script = fileURLToPath(new URL('systemd-host.sh', import.meta.url))

/** A lab host that runs systemd on its own overlay file system. It stops with the lab. */
export class SystemdHost {
  readonly #pid: number

  private constructor(pid: number) {
    this.#pid = pid
  }

  /** The first file is copied to /root, where commands run, and the rest to /srv. The checkout is at /srv/checkout. */
  static async start(net: LabNet, name: string, ...files: readonly string[]): Promise<SystemdHost> {
    const own = ['--mount', '--pid', '--cgroup', '--uts', '--ipc', '--fork', '--kill-child', '--mount-proc']
    const holder = net.spawn(name, 'unshare', [...own, 'sh', script, ...files], {
      stdio: ['ignore', 'ignore', 'inherit'],
      detached: true,
    })
    return eventually(`systemd to start on ${name}`, async () => {
      if (holder.exitCode !== null) throw new Error(`systemd cannot run on ${name}`)
      const { stdout: child } = spawnSync('pgrep', ['--parent', String(holder.pid)], { encoding: 'utf8' })
      if (child === '') return undefined
      const host = new SystemdHost(Number(child))
      const { stdout } = await host.run('systemctl is-system-running')
      if (!/running|degraded/.test(stdout)) return undefined
      await host.run(`hostname ${name}`)
      return host
    })
  }

  /** Runs a command line in /root of the host. */
  run(line: string): Promise<Outcome> {
    const where = ['--target', String(this.#pid), '--mount', '--pid', '--net', '--uts', '--ipc', '--cgroup']
    const env = [
      'env',
      '-i',
      'HOME=/root',
      'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    ]
    // Use a new session: on a terminal, apt would stop the caller's process group.
    return execute('setsid', ['--wait', 'nsenter', ...where, ...env, 'sh', '-c', `cd /root && ${line}`])
  }

  /** As `run`; throws with the output when the command fails. */
  async must(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(line)
    if (code !== 0) throw new Error(`${line}\n${stdout}${stderr}`)
    return stdout.trim()
  }
}
