import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { LabNet } from '@carillon/cli/unstable'

/** The first and last address of a lease range. */
type Range = readonly [string, string]

/** A third-party DHCP server program. */
export interface DhcpProgram {
  readonly command: string
  /** Writes the configuration into a folder, and returns the command-line arguments. */
  configure(folder: string, range: Range): Promise<readonly string[]>
  /** The default lease range. */
  readonly range: Range
  /** The name of the lease database in that folder. */
  readonly leaseFile: string
  /** Whether leases last only a minute, so that a test can wait for expiry. The minimum of dnsmasq is two. */
  readonly hasShortLeases: boolean
}

/** Arguments for dnsmasq, with the shortest lease time that it allows. */
const dnsmasq = (folder: string, range: string): readonly string[] => [
  '--keep-in-foreground',
  '--conf-file=/dev/null',
  '--port=0',
  '--user=root',
  `--pid-file=${join(folder, 'pid')}`,
  '--log-facility=-',
  `--dhcp-leasefile=${join(folder, 'leases')}`,
  `--dhcp-range=${range},2m`,
]

/** Configures Kea with a lease time of one minute, and returns its arguments. */
async function kea(folder: string, version: 4 | 6, subnet: string, range: Range): Promise<readonly string[]> {
  const file = join(folder, 'kea.json')
  const settings = {
    'interfaces-config': {
      interfaces: ['eth0'],
      // A new interface has no IPv6 address at first.
      'service-sockets-max-retries': 20,
      'service-sockets-retry-wait-time': 500,
    },
    'lease-database': { type: 'memfile', name: join(folder, 'leases.csv'), 'lfc-interval': 0 },
    'valid-lifetime': 60,
    // Hosts warn from T2 until the expiry. By default that is 7.5 s, and one status poll can take longer on a busy machine.
    'renew-timer': 25,
    'rebind-timer': 30,
    ...(version === 6 && { 'preferred-lifetime': 60, 'server-id': { type: 'LL', persist: false } }),
    [`subnet${version}`]: [
      { id: 1, subnet, pools: [{ pool: range.join('-') }], ...(version === 6 && { interface: 'eth0' }) },
    ],
  }
  await writeFile(file, JSON.stringify({ [`Dhcp${version}`]: settings }))
  return ['-c', file]
}

/** DHCPv4 servers. */
export const dhcpPrograms: readonly DhcpProgram[] = [
  {
    command: 'dnsmasq',
    hasShortLeases: false,
    range: ['10.77.0.150', '10.77.0.199'],
    leaseFile: 'leases',
    configure: async (folder, range) => dnsmasq(folder, range.join()),
  },
  {
    command: 'kea-dhcp4',
    hasShortLeases: true,
    range: ['10.77.0.150', '10.77.0.199'],
    leaseFile: 'leases.csv',
    configure: (folder, range) => kea(folder, 4, '10.77.0.0/24', range),
  },
]

/** DHCPv6 servers. */
export const dhcp6Programs: readonly DhcpProgram[] = [
  {
    command: 'dnsmasq',
    hasShortLeases: false,
    range: ['fd77::150', 'fd77::199'],
    leaseFile: 'leases',
    configure: async (folder, range) => dnsmasq(folder, `${range.join()},64`),
  },
  {
    command: 'kea-dhcp6',
    hasShortLeases: true,
    range: ['fd77::150', 'fd77::199'],
    leaseFile: 'leases.csv',
    configure: (folder, range) => kea(folder, 6, 'fd77::/64', range),
  },
]

/** A DHCP server on a lab host. `stop({ forget: true })` also deletes its lease database. */
export class DhcpServer {
  readonly #net: LabNet
  readonly #host: string
  readonly #program: DhcpProgram
  readonly #folder: string
  #child: ReturnType<LabNet['spawn']> | undefined

  constructor(net: LabNet, host: string, program: DhcpProgram, folder: string) {
    this.#net = net
    this.#host = host
    this.#program = program
    this.#folder = folder
  }

  async start(range: Range = this.#program.range): Promise<void> {
    const { command, configure } = this.#program
    const env = { ...process.env, KEA_PIDFILE_DIR: this.#folder, KEA_LOCKFILE_DIR: this.#folder }
    this.#child = this.#net.spawn(this.#host, command, await configure(this.#folder, range), {
      env,
      stdio: 'ignore',
    })
  }

  async stop({ forget = false }: { readonly forget?: boolean } = {}): Promise<void> {
    const child = this.#child
    if (child && child.exitCode === null && child.signalCode === null) {
      const ended = new Promise(resolve => child.once('exit', resolve))
      child.kill()
      await ended
    }
    if (forget) await rm(join(this.#folder, this.#program.leaseFile), { force: true })
  }
}
