import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import { insecureEnv } from '../lab/gossip-key.ts'
import { Lab, setUp } from '../lab/lab.ts'
import { bin } from '../lab/speaker-lab.ts'
import { CommandPeer } from './command-peer.ts'
import { memberlistPeer } from './memberlist-peer.ts'
import { type Peer, type PeerOptions, withPort } from './peer.ts'
import { ProgramPeer } from './program-peer.ts'
import { SerfPeer } from './serf-peer.ts'
import { transpiled } from './transpiled.ts'

/**
 * `carillon` is the command `carillon gossip`, `embedded` is programs/embedder.ts, `go` is a small program
 * that uses Go's memberlist, and `serf` is a serf agent.
 */
export type PeerKind = 'carillon' | 'embedded' | 'go' | 'serf'

type StartedPeer<Kind extends PeerKind> = Kind extends 'serf'
  ? SerfPeer
  : Kind extends 'carillon'
    ? ProgramPeer
    : CommandPeer

type StartOptions = Partial<Omit<PeerOptions, 'join'>> & {
  /** Names of running peers, or addresses, to join. */
  readonly join?: readonly string[]
  /** Extra command-line arguments. */
  readonly args?: readonly string[]
  /** The host to run on. Defaults to the name of the peer. */
  readonly host?: string
  readonly family?: 4 | 6
}

/** Minimum, maximum and current delegate protocol version of a serf agent. */
const serfVersions = '2,5,5'

/** A random key in hex. Its first byte is zero, so that no parser mistakes the raw key for text such as a comment. */
export const newKey = (bytes: number): string => `00${randomBytes(bytes - 1).toString('hex')}`

const labKey = newKey(32)

/** Hosts on one bridge, each with room for one peer: host number i (from 1) has `10.79.0.i` and `fd79::i`. */
export class GossipLab extends Lab {
  readonly hosts: readonly string[]
  /** The most recently started peer for each name. */
  readonly peers = new Map<string, Peer>()

  private constructor(name: string, hosts: readonly string[]) {
    super(name)
    this.hosts = hosts
  }

  static async build(name: string, hosts: readonly string[]): Promise<GossipLab> {
    return setUp(new GossipLab(name, hosts), async lab => {
      for (const host of hosts)
        await lab.addHost(host, [`${lab.address(host)}/24`, `${lab.address(host, 6)}/64`])
    })
  }

  /** Address of a host. */
  address(host: string, family: 4 | 6 = 4): string {
    const number = this.hosts.indexOf(host) + 1
    return family === 4 ? `10.79.0.${number}` : `fd79::${number.toString(16)}`
  }

  /** Starts a peer named like its host, and resolves when it is ready. Without a key option, the peer uses the lab's key. */
  async start<Kind extends PeerKind>(
    kind: Kind,
    name: string,
    options: StartOptions = {},
  ): Promise<StartedPeer<Kind>> {
    const { host = name, family = 4, args = [] } = options
    const join = (options.join ?? []).map(other => this.peers.get(other)?.address ?? other)
    const key = options.keyFile === undefined && options.secret === undefined && { keys: [labKey] }
    const peerOptions: PeerOptions = { address: this.address(host, family), ...key, ...options, name, join }
    const peer = await this.#launch(kind, host, peerOptions, args)
    this.peers.set(name, peer)
    await peer
      .waitForEvent('the ready event', entry => entry.event === 'ready')
      .catch((error: Error) => {
        throw new Error(`${error.message}\n${peer.log}`)
      })
    return peer as StartedPeer<Kind>
  }

  async #launch(
    kind: PeerKind,
    host: string,
    peerOptions: PeerOptions,
    args: readonly string[],
  ): Promise<Peer> {
    const pipes = { stdio: ['pipe', 'pipe', 'pipe'] as ('pipe' | 'ignore')[] }
    const env = peerOptions.keys?.length === 0 ? insecureEnv() : process.env
    const spawn = (command: string, words: readonly string[]) =>
      this.net.spawn(host, command, [...words, ...args], { ...pipes, env })
    switch (kind) {
      case 'go':
        return new CommandPeer(host, peerOptions, spawn(await memberlistPeer(), goArgs(peerOptions)))
      case 'serf':
        return new SerfPeer(host, peerOptions, spawn('serf', serfArgs(peerOptions)))
      case 'embedded':
        return new CommandPeer(
          host,
          peerOptions,
          spawn(process.execPath, [await transpiled('embedder'), JSON.stringify(peerOptions)]),
        )
      case 'carillon':
        return new ProgramPeer(
          host,
          peerOptions,
          spawn(process.execPath, [bin, ...(await this.#carillonArgs(peerOptions))]),
        )
    }
  }

  async #carillonArgs(peerOptions: PeerOptions): Promise<readonly string[]> {
    const words = ['gossip', '--name', peerOptions.name, '--bind', withPort(peerOptions.address)]
    for (const other of peerOptions.join) words.push('--join', withPort(other))
    if (peerOptions.profile !== undefined) words.push('--profile', peerOptions.profile)
    if (peerOptions.label !== undefined) words.push('--label', peerOptions.label)
    if (peerOptions.besideSerf) words.push('--delegate-versions', serfVersions)
    const { keys = [] } = peerOptions
    if (keys.length > 0) words.push('--key-file', await this.file(`${peerOptions.name}.key`, keyFile(keys)))
    return words
  }

  /** Peers whose process is running. */
  get running(): readonly Peer[] {
    return [...this.peers.values()].filter(peer => peer.running)
  }

  /**
   * Waits until each of `peers` (all that run, by default) has exactly `names` as members. Gossip is usually
   * fast; a lost update waits for the next push/pull, which may take memberlist a minute.
   */
  async waitForMembers(names: readonly string[], peers: readonly Peer[] = this.running): Promise<void> {
    const wanted = [...names].sort().join(' ')
    const view = (peer: Peer): string => [...peer.alive()].sort().join(' ')
    try {
      await eventually(
        `all peers to see ${wanted}`,
        () => peers.every(peer => view(peer) === wanted) || undefined,
      )
    } catch (error) {
      const views = peers.map(peer => `  ${peer.name} sees ${view(peer)}: ${peer.log}`)
      throw new Error(`${(error as Error).message}:\n${views.join('\n')}`)
    }
  }

  /** Waits until each of `peers` reports a leave or failure of `name` since `from`. Returns each event and its delay. */
  async waitForDeparture(
    name: string,
    from: number,
    peers: readonly Peer[],
  ): Promise<ReadonlyMap<string, { readonly event: string; readonly seconds: number }>> {
    const found = new Map<string, { readonly event: string; readonly seconds: number }>()
    for (const peer of peers) {
      const { event, at } = await eventually(
        `${peer.name} to report the departure of ${name}`,
        () => peer.departures(from, name)[0],
      )
      found.set(peer.name, { event, seconds: (at - from) / 1000 })
    }
    return found
  }

  /** Lets the cluster run for a while. Fails if a departure is reported, or was since `from`. */
  async expectStable(seconds: number, from: number = performance.now()): Promise<void> {
    const end = performance.now() + seconds * 1000
    while (performance.now() < end) {
      for (const peer of this.running) {
        const [entry] = peer.departures(from)
        if (entry) throw new Error(`${peer.name} reported ${entry.event} for ${entry.name}\n${peer.log}`)
      }
      await pause(50)
    }
  }
}

/** The content of a key file: a single key in binary, or several keys as lines of base64. */
function keyFile(keys: readonly string[]): string | Uint8Array {
  const [key, ...more] = keys.map(hex => Buffer.from(hex, 'hex'))
  if (key === undefined || more.length === 0) return key ?? ''
  return [key, ...more].map(bytes => `${bytes.toString('base64')}\n`).join('')
}

function goArgs(peerOptions: PeerOptions): readonly string[] {
  const words = ['-name', peerOptions.name, '-bind', peerOptions.address]
  for (const key of peerOptions.keys ?? []) words.push('-key', key)
  if (peerOptions.label !== undefined) words.push('-label', peerOptions.label)
  if (peerOptions.profile !== undefined) words.push('-profile', peerOptions.profile)
  if (peerOptions.compress === false) words.push('-compress=false')
  if (peerOptions.meta !== undefined) words.push('-meta', peerOptions.meta)
  if (peerOptions.state !== undefined) words.push('-state', peerOptions.state)
  if (peerOptions.bare) words.push('-bare')
  if (peerOptions.besideSerf) words.push('-delegate-versions', serfVersions)
  if (peerOptions.reclaimSeconds !== undefined) words.push('-reclaim', `${peerOptions.reclaimSeconds}s`)
  for (const other of peerOptions.join) words.push('-join', withPort(other))
  return words
}

function serfArgs(peerOptions: PeerOptions): readonly string[] {
  const words = ['agent', '-node', peerOptions.name, '-bind', withPort(peerOptions.address)]
  const [key] = peerOptions.keys ?? []
  if (key !== undefined) words.push('-encrypt', Buffer.from(key, 'hex').toString('base64'))
  if (peerOptions.profile !== undefined) words.push('-profile', peerOptions.profile)
  if (peerOptions.compress === false) words.push('-disable-compression')
  if (peerOptions.meta !== undefined) words.push('-tag', peerOptions.meta)
  for (const other of peerOptions.join) words.push('-retry-join', withPort(other))
  return words
}
