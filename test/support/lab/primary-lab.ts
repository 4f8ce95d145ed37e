import { chmodSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { cwd, env, execPath } from 'node:process'
import ts from 'typescript'
import { eventually } from '../../support/eventually.ts'
import { Lab, setUp } from './lab.ts'
import type { LabProcess } from './lab-process.ts'

const hosts = ['db-1', 'db-2', 'db-3']
const addressOf = (host: string): string => `10.88.0.${host.at(-1)}`

export const primaryFaults = ['kill -9', 'SIGSTOP', 'blocked main thread', 'link cut', 'partition'] as const
export type PrimaryFault = (typeof primaryFaults)[number]

/** On SIGUSR2, blocks the main thread until a line arrives on standard input. */
const blockOnSignal = `import { readSync } from 'node:fs'
process.on('SIGUSR2', () => {
  for (;;)
    try {
      return readSync(0, Buffer.alloc(1))
    } catch {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
})
`

/** The start of a term, or an acknowledged commit. */
interface Event {
  readonly host: string
  /** Wall-clock time in milliseconds. */
  readonly at: number
}

/**
 * `examples/primary` on three hosts, in front of PostgreSQL. A remote client and each host write through the VIP. No server is
 * ever demoted, so only the VIP keeps the writers from an old primary.
 */
export class PrimaryLab extends Lab {
  readonly #vip: string
  readonly #primaries: (readonly [host: string, process: LabProcess])[] = []

  private constructor(vip: string) {
    super('primary')
    this.#vip = vip
  }

  /** @param edit changes the source of the example */
  static build(family: 4 | 6, edit = (source: string): string => source): Promise<PrimaryLab> {
    return setUp(new PrimaryLab(family === 4 ? '10.88.0.100' : 'fd88::100'), async lab => {
      const source = blockOnSignal + edit(readFileSync('examples/primary/primary.ts', 'utf8'))
      await lab.file('primary.mjs', ts.transpile(source, { target: ts.ScriptTarget.ES2022 }))
      await lab.file('gossip.key', Buffer.alloc(32, 7).toString('base64'))
      mkdirSync(join(lab.folder, 'node_modules'))
      symlinkSync(join(cwd(), 'packages/library'), join(lab.folder, 'node_modules/carillon'))
      chmodSync(lab.folder, 0o1777)
      for (const [i, host] of [...hosts, 'client'].entries())
        await lab.addHost(host, [`10.88.0.${i + 1}/24`, `fd88::${i + 1}/64`])
      await lab.net.ipIn('switch', 'link', 'add', 'island', 'up', 'type', 'bridge')
      await Promise.all(hosts.map(host => lab.#startPostgres(host)))
      for (const host of hosts) lab.#startPrimary(host)
      for (const host of [...hosts, 'client'])
        lab.launch(host, ['python3', '-u', 'test/support/programs/postgres-writer.py', lab.#vip], {
          name: `writer ${host}`,
        })
    })
  }

  async #startPostgres(host: string): Promise<void> {
    const bin = `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql').at(-1)}/bin`
    const data = join(this.folder, host)
    const user = ['--reuid=nobody', '--regid=nogroup', '--clear-groups']
    await this.run(
      host,
      'setpriv',
      ...user,
      `${bin}/initdb`,
      '--no-sync',
      '--no-locale',
      '-U',
      'postgres',
      data,
    )
    await this.file(`${host}/pg_hba.conf`, 'host all all all trust\n')
    const name = `postgres ${host}`
    this.launch(
      host,
      ['setpriv', ...user, `${bin}/postgres`, '-D', data, '-F', '-h', '*', '-k', '', '-N', '400'],
      { name },
    )
    this.use({ [Symbol.asyncDispose]: async () => void (await this.stop(name, 'SIGQUIT')) })
    await eventually(
      name,
      () => this.log(name),
      log => log.includes('ready to accept connections'),
    )
    await this.run(
      host,
      `${bin}/psql`,
      '-h',
      '127.0.0.1',
      '-U',
      'postgres',
      '-c',
      `create table writes (server text default '${host}')`,
    )
  }

  #startPrimary(host: string): void {
    const peers = hosts.filter(other => other !== host).map(addressOf)
    const options = {
      cwd: this.folder,
      env: { ...env, NODE_NAME: host, LEASE_MS: '500' },
      stdio: 'pipe',
    } as const
    this.#primaries.push([host, this.launch(host, [execPath, 'primary.mjs', this.#vip, ...peers], options)])
  }

  get terms(): readonly Event[] {
    return this.#primaries
      .flatMap(([host, { log }]) =>
        [...log.matchAll(/^(\S+) term \d+ begins/gm)].map(([, at = '']) => ({ host, at: Date.parse(at) })),
      )
      .sort((a, b) => a.at - b.at)
  }

  /** The commits that the writer on a host has seen acknowledged, each with its server. */
  commits(writer: string): readonly Event[] {
    return [...this.log(`writer ${writer}`).matchAll(/^([\d.]+) (db-\d)$/gm)].map(([, at, host = '']) => ({
      host,
      at: Number(at),
    }))
  }

  /** The commits that a server acknowledged in another host's term. */
  get staleCommits(): readonly Event[] {
    const { terms } = this
    return [...hosts, 'client']
      .flatMap(writer => this.commits(writer))
      .filter(({ host, at }) => terms.findLast(term => term.at <= at)?.host !== host)
  }

  /** Waits until the remote and the local writer commit on a leader other than `except`. Returns the first such remote commit. */
  untilServed(since: number = Date.now(), except?: string): Promise<Event> {
    return eventually('commits on the leader', () => {
      const { host = 'client' } = this.terms.at(-1) ?? {}
      const first = (writer: string): Event | undefined =>
        this.commits(writer).find(commit => commit.at > since && commit.host === host)
      return host === except ? undefined : first(host) && first('client')
    })
  }

  /** Starts a fault, and returns the function that ends it. A partition leaves the client with this host. */
  async inject(fault: PrimaryFault, host: string): Promise<() => unknown> {
    switch (fault) {
      case 'kill -9':
        this.signal(host, 'SIGKILL')
        return () => this.#startPrimary(host)
      case 'SIGSTOP':
        this.signal(host, 'SIGSTOP')
        return () => this.signal(host, 'SIGCONT')
      case 'blocked main thread':
        this.signal(host, 'SIGUSR2')
        return () => this.processes.get(host)?.child.stdin?.write('\n')
      case 'link cut':
        await this.disconnect(host)
        return () => this.reconnect(host)
      case 'partition': {
        const ports = [host, 'client'].map(name => this.port(name).port)
        const [{ master }] = JSON.parse(await this.net.ipIn('switch', '-j', 'link', 'show', ports[0] ?? ''))
        const moveTo = (bridge: string): Promise<unknown> =>
          Promise.all(ports.map(port => this.net.ipIn('switch', 'link', 'set', port, 'master', bridge)))
        await moveTo('island')
        return () => moveTo(master)
      }
    }
  }
}
