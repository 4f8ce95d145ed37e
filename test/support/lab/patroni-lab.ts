import { chmodSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cwd, env, execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { Lab, setUp } from './lab.ts'

export const hosts: readonly string[] = ['db-1', 'db-2', 'db-3']
const addressOf = (host: string): string => `192.168.1.${host.at(-1)}`
const vip = '192.168.1.240'
/** DNAT redirects the second port, as for a container. */
const ports = [5432, 6432]

const postgresPrograms = (): string => `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql').at(-1)}/bin`

/** The faults of the VIP's manager last for a switchover, which is when they matter. */
export const patroniFaults = [
  'switchover',
  'PostgreSQL killed',
  'manager killed',
  'manager stopped',
  'link cut',
  'partition',
] as const
export type PatroniFault = (typeof patroniFaults)[number] | 'Patroni killed' | 'Patroni stopped'

/** Shorter than Patroni's defaults, so that a round takes less time. */
const quickTiming = { ttl: 10, loop_wait: 1, retry_timeout: 4, master_start_timeout: 0 }

/** The part of a stay that a sample of `serves-vip.py` stands for. */
const sampleMs = 20
/** Replicas that do not stream after this time are copied from the primary again. */
const repairMs = 30_000

/** Patroni, etcd and PostgreSQL on three hosts, behind the leased VIP of docs/hosts/leased-vip.md or behind vip-manager. */
export class PatroniLab extends Lab {
  readonly #manager: 'carillon' | 'vip-manager'
  /** The hosts that run another build of Carillon than this checkout's, with its path. */
  readonly #programs = new Map<string, string>()

  private constructor(manager: 'carillon' | 'vip-manager') {
    super(manager === 'carillon' ? 'patroni' : 'vipman')
    this.#manager = manager
  }

  /** @param timing Patroni's settings; `{}` selects its defaults */
  static build(manager: 'carillon' | 'vip-manager', timing: object = quickTiming): Promise<PatroniLab> {
    return setUp(new PatroniLab(manager), async lab => {
      chmodSync(lab.folder, 0o1777)
      const [, guide = ''] =
        /## Patroni.*?```yaml\n(.*?)```/s.exec(readFileSync('docs/hosts/leased-vip.md', 'utf8')) ?? []
      const keyFile = await lab.file('gossip.key', Buffer.alloc(32, 7).toString('base64'))
      await lab.file('carillon.yaml', guide.replace('/etc/carillon/gossip.key', keyFile))
      for (const host of hosts) await lab.addHost(host, [`${addressOf(host)}/24`])
      await lab.addHost('client', ['192.168.1.9/24'])
      await lab.net.ipIn('switch', 'link', 'add', 'island', 'up', 'type', 'bridge')
      for (const host of hosts) await lab.#startHost(host, timing)
      const leader = await lab.untilHealthy()
      await lab.run(
        leader,
        'psql',
        '-h',
        '127.0.0.1',
        '-U',
        'postgres',
        '-c',
        'create table writes (id text)',
      )
      for (const port of ports)
        lab.launch(
          'client',
          ['/usr/bin/python3', '-u', 'test/support/programs/patroni-writer.py', vip, String(port)],
          { name: `writer ${port}` },
        )
      await lab.#firstCommit(leader, Date.now())
    })
  }

  async #startHost(host: string, timing: object): Promise<void> {
    const own = addressOf(host)
    const members = hosts.map(name => `${name}=http://${addressOf(name)}:2380`).join()
    const etcd = `--name ${host} --data-dir ${this.folder}/etcd-${host} --enable-v2 --initial-cluster ${members}
      --listen-peer-urls http://${own}:2380 --initial-advertise-peer-urls http://${own}:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://${own}:2379`
    this.launch(host, ['/usr/bin/etcd', ...etcd.split(/\s+/)], { name: `etcd ${host}` })
    const parameters = {
      log_line_prefix: '%n ',
      fsync: 'off',
      unix_socket_directories: '',
      wal_keep_size: '256MB',
    }
    const postgresql = { use_pg_rewind: true, use_slots: false, parameters }
    const config = {
      scope: 'db',
      name: host,
      restapi: { listen: '0.0.0.0:8008', connect_address: `${own}:8008` },
      etcd: { hosts: hosts.map(name => `${addressOf(name)}:2379`) },
      bootstrap: {
        dcs: { ...timing, postgresql },
        initdb: ['no-sync', 'no-locale'],
      },
      postgresql: {
        listen: '0.0.0.0:5432',
        connect_address: `${own}:5432`,
        data_dir: join(this.folder, host),
        bin_dir: postgresPrograms(),
        pgpass: join(this.folder, `pgpass-${host}`),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        pg_hba: ['host all all all trust', 'host replication all all trust'],
        basebackup: [{ checkpoint: 'fast' }],
        remove_data_directory_on_diverged_timelines: true,
        remove_data_directory_on_rewind_failure: true,
      },
    }
    await this.file(`patroni-${host}.yml`, JSON.stringify(config))
    this.#startPatroni(host)
    const dnat = `fib daddr type local tcp dport ${ports[1]} dnat to ${own}:5432`
    await this.run(
      host,
      'nft',
      `add table ip nat; add chain ip nat pre { type nat hook prerouting priority dstnat; }; add rule ip nat pre ${dnat}`,
    )
    this.launch(host, ['python3', '-u', 'test/support/programs/serves-vip.py', vip], {
      name: `serves ${host}`,
    })
    this.#startManager(host)
  }

  #startPatroni(host: string): void {
    const user = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups'] as const
    const file = join(this.folder, `patroni-${host}.yml`)
    this.launch(host, [...user, '/usr/bin/patroni', file], { name: `patroni ${host}`, cwd: this.folder })
  }

  /** Restarts Patroni as for its upgrade: the cluster is paused, so PostgreSQL keeps running. */
  async restartPatroni(host: string): Promise<void> {
    const control = (command: string) =>
      this.run(host, '/usr/bin/patronictl', '-c', join(this.folder, `patroni-${host}.yml`), command, '--wait')
    await control('pause')
    // PostgreSQL keeps the pipes of this process open.
    const { child } = this.processes.get(`patroni ${host}`) ?? {}
    child?.kill()
    await eventually('the end of Patroni', () => child?.exitCode !== null || undefined)
    this.#startPatroni(host)
    await this.untilHealthy()
    await control('resume')
  }

  #startManager(host: string): void {
    const endpoints = hosts.map(name => `http://${addressOf(name)}:2379`).join()
    const flags = `--ip ${vip} --netmask 24 --interface eth0 --trigger-key /service/db/leader --trigger-value ${host} --dcs-type etcd --dcs-endpoints ${endpoints}`
    const carillon = [
      this.#programs.get(host) ?? join(cwd(), 'packages/cli/bin/carillon.js'),
      'run',
      '--node',
      host,
      '--config',
      join(this.folder, 'carillon.yaml'),
    ]
    if (this.#manager === 'carillon')
      this.launch(host, [execPath, ...carillon], { env: { ...env, STATE_DIRECTORY: this.folder } })
    else this.launch(host, ['vip-manager', ...flags.split(' ')])
  }

  async #leaderIfHealthy(): Promise<string | undefined> {
    const roles = await Promise.all(
      hosts.map(async host => {
        const { stdout } = await this.net.exec(host, 'curl', ['-sm', '1', 'http://127.0.0.1:8008/patroni'])
        return JSON.parse(stdout || '{}') as {
          readonly role?: string
          readonly replication?: readonly { readonly state: string }[]
        }
      }),
    )
    const isHealthy = (role: (typeof roles)[number]): boolean =>
      role.replication?.filter(({ state }) => state === 'streaming').length === 2
    const [leader] = hosts.filter((_, i) => isHealthy(roles[i] ?? {}))
    return roles.filter(({ role }) => role === 'replica').length === 2 ? leader : undefined
  }

  /** Resolves to the primary, once both replicas stream from it. */
  async untilHealthy(): Promise<string> {
    let repairAt = Date.now() + repairMs
    for (const end = Date.now() + 120_000; Date.now() < end; await pause(500)) {
      const leader = await this.#leaderIfHealthy()
      if (leader) return leader
      if (Date.now() < repairAt) continue
      repairAt = Date.now() + repairMs
      // An old primary can be ahead of the new one even after its rewind. The leader refuses this request.
      const request = ['-sm', '5', '-d', '{}', 'http://127.0.0.1:8008/reinitialize']
      for (const host of hosts) await this.net.exec(host, 'curl', request)
    }
    throw new Error(
      `Patroni is not healthy:\n${hosts.map(host => this.log(`patroni ${host}`).slice(-2000)).join('\n')}`,
    )
  }

  #commits(port: number): readonly { readonly at: number; readonly host: string }[] {
    return Array.from(this.log(`writer ${port}`).matchAll(/^(\d+) (db-\d) /gm), ([, at, host = '']) => ({
      at: Number(at),
      host,
    }))
  }

  /** The time of the first commit, once both writers have one. */
  #firstCommit(host: string, since: number): Promise<number> {
    return eventually(`commits on ${host}`, () => {
      const times = ports.map(
        port => this.#commits(port).find(commit => commit.host === host && commit.at > since)?.at,
      )
      return times.includes(undefined) ? undefined : Math.min(...(times as number[]))
    })
  }

  /** Waits until PostgreSQL on one of these hosts accepts writes. */
  #promotion(
    candidates: readonly string[],
    since: number,
  ): Promise<{ readonly host: string; readonly at: number }> {
    const promotionsOn = (host: string) =>
      Array.from(
        this.log(`patroni ${host}`).matchAll(
          /^([\d.]+) LOG: +database system is ready to accept connections/gm,
        ),
        ([, at]) => ({ host, at: 1000 * Number(at) }),
      )
    return eventually('a promotion', () => candidates.flatMap(promotionsOn).find(({ at }) => at > since))
  }

  async #switchOver(leader: string): Promise<void> {
    const request = ['-sf', '-d', JSON.stringify({ leader }), 'http://127.0.0.1:8008/switchover']
    await eventually(
      'a switchover',
      async () => (await this.net.exec(leader, 'curl', request)).code === 0 || undefined,
    )
  }

  /** Starts a fault on the primary, and returns the function that ends it. */
  async #inject(fault: PatroniFault, host: string): Promise<() => unknown> {
    switch (fault) {
      case 'switchover':
        await this.#switchOver(host)
        return () => {}
      case 'PostgreSQL killed':
        process.kill(
          Number.parseInt(readFileSync(join(this.folder, host, 'postmaster.pid'), 'utf8'), 10),
          'SIGKILL',
        )
        return () => {}
      // PostgreSQL keeps running.
      case 'Patroni killed':
        this.signal(`patroni ${host}`, 'SIGKILL')
        return () => this.#startPatroni(host)
      case 'Patroni stopped':
        this.signal(`patroni ${host}`, 'SIGSTOP')
        return () => this.signal(`patroni ${host}`, 'SIGCONT')
      case 'manager killed':
      case 'manager stopped':
        this.signal(host, fault === 'manager killed' ? 'SIGKILL' : 'SIGSTOP')
        await this.#switchOver(host)
        return () => (fault === 'manager killed' ? this.#startManager(host) : this.signal(host, 'SIGCONT'))
      case 'link cut':
        await this.disconnect(host)
        return () => this.reconnect(host)
      case 'partition': {
        // The client stays with the old primary.
        const links = [host, 'client'].map(name => this.port(name).port)
        const [{ master }] = JSON.parse(await this.net.ipIn('switch', '-j', 'link', 'show', links[0] ?? ''))
        const moveTo = (bridge: string): Promise<unknown> =>
          Promise.all(links.map(link => this.net.ipIn('switch', 'link', 'set', link, 'master', bridge)))
        await moveTo('island')
        return () => moveTo(master)
      }
    }
  }

  /**
   * Keeps a fault until three seconds after the next promotion. Resolves to the time from that promotion to the first commit, which
   * is undefined for a partition, whose client cannot reach the new primary.
   */
  async round(fault: PatroniFault): Promise<number | undefined> {
    const old = await this.untilHealthy()
    await this.#firstCommit(old, Date.now())
    const since = Date.now()
    const end = await this.#inject(fault, old)
    const { host, at } = await this.#promotion(
      fault === 'PostgreSQL killed' ? hosts : hosts.filter(name => name !== old),
      since,
    )
    await pause(Math.max(0, at + 3000 - Date.now()))
    await end()
    const committedAt = await this.#firstCommit(host, at - 1)
    return fault === 'partition' ? undefined : committedAt - at
  }

  /** The number of commits that a writer saw acknowledged, and that the current primary lacks. */
  async lostCommits(): Promise<number> {
    const primary = await this.untilHealthy()
    const acknowledged = ports.flatMap(port => this.log(`writer ${port}`).match(/[\da-f-]{36}$/gm) ?? [])
    const file = join(this.folder, 'writes')
    await this.run(primary, 'psql', '-h', '127.0.0.1', '-U', 'postgres', '-c', `\\copy writes to ${file}`)
    const stored = new Set(readFileSync(file, 'utf8').split('\n'))
    return acknowledged.filter(id => !stored.has(id)).length
  }

  /** Restarts Carillon on a host, as an upgrade does. Without `program`, the host then runs this checkout. */
  async restartManager(host: string, program?: string): Promise<void> {
    if (program === undefined) this.#programs.delete(host)
    else this.#programs.set(host, program)
    await this.stop(host, 'SIGQUIT')
    this.#startManager(host)
  }

  /** Runs pgbench at the VIP, with sessions that never reconnect. */
  async pgbench(clients: number, seconds: number): Promise<{ transactions: number; aborted: number }> {
    const program = join(postgresPrograms(), 'pgbench')
    const server = ['--host', vip, '--username', 'postgres', 'postgres']
    await this.run('client', program, '--initialize', '--quiet', '--scale=5', ...server)

    this.launch('client', [program, `--client=${clients}`, `--time=${seconds}`, ...server], {
      name: 'pgbench',
    })
    await this.exited('pgbench')

    const log = this.log('pgbench')
    const transactions = /transactions actually processed: (\d+)/.exec(log)?.[1]
    if (transactions === undefined) throw new Error(`pgbench failed: ${log}`)
    const aborted = new Set(log.match(/client \d+ (?=aborted|script \d+ aborted)/g)).size
    return { transactions: Number(transactions), aborted }
  }

  /** The time in which the VIP was reachable on two hosts, each from that host itself. */
  get twoHoldersMs(): number {
    const samples = hosts.flatMap(host =>
      (this.log(`serves ${host}`).match(/^\d{13}$/gm) ?? []).map(at => ({ host, at: Number(at) })),
    )
    const sorted = samples.sort((a, b) => a.at - b.at)
    // A handover changes the host once, and two holders alternate.
    const isBetween = (i: number): boolean => {
      const [before, own, after] = [sorted[i - 1], sorted[i], sorted[i + 1]]
      return (
        before !== undefined &&
        before.host === after?.host &&
        before.host !== own?.host &&
        after.at - before.at < 5 * sampleMs
      )
    }
    return (sorted.filter((_, i) => isBetween(i)).length * sampleMs) / 2
  }
}
