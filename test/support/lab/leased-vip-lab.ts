import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DhcpServer, type dhcpPrograms } from './dhcp-servers.ts'
import { SpeakerLab } from './speaker-lab.ts'

export const nodes = ['node-a', 'node-b', 'node-c']
export const service = 'default/address-web'

/** Three hosts that lease one VIP, and a DHCP server. Nothing runs until the test starts it. */
export class LeasedVipLab implements AsyncDisposable {
  readonly lab: SpeakerLab
  readonly server: DhcpServer
  readonly #folder: string

  private constructor(lab: SpeakerLab, server: DhcpServer, folder: string) {
    this.lab = lab
    this.server = server
    this.#folder = folder
  }

  static async build(
    program: (typeof dhcpPrograms)[number],
    gossip: 'lan' | 'fast' = 'lan',
  ): Promise<LeasedVipLab> {
    const folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
    process.env.STATE_DIRECTORY = folder
    const lab = await SpeakerLab.build(`dhcp-${program.command.slice(0, 3)}`, {
      nodes,
      manifests: '',
      gossip,
    })
    await lab.addHost('server', ['10.77.0.2/24'])
    return new LeasedVipLab(lab, new DhcpServer(lab.net, 'server', program, folder), folder)
  }

  /** Starts speakers, whose `--on-move` hook appends the VIP to the file `moved`. */
  start(...which: readonly string[]): Promise<void> {
    const others = nodes.flatMap((_, i) => ['--gossip-join', `10.77.0.1${i + 1}`])
    const hook = `/bin/sh -c 'echo "$CARILLON_ADDRESS" >> ${join(this.#folder, 'moved')}'`
    return this.lab.start(which, [
      '--address',
      'dhcp:web',
      '--interface',
      'eth0',
      '--on-move',
      hook,
      ...others,
    ])
  }

  /** Waits until a host has a lease, and returns its address. */
  leased(node: string): Promise<string> {
    return this.lab.waitForStatus(node, 'a lease', ({ leases = [] }) => leases[0]?.address ?? undefined)
  }

  /** Reads a file of the hook or the DHCP server. Empty if the file does not exist. */
  read(file: string): Promise<string> {
    return readFile(join(this.#folder, file), 'utf8').catch(() => '')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    delete process.env.STATE_DIRECTORY
    await this.server.stop()
    await this.lab[Symbol.asyncDispose]()
    await rm(this.#folder, { recursive: true, force: true })
  }
}
