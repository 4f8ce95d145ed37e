import { arp, ndp } from '@carillon/arp'
import { MemorySource, noMetrics, silentLogger } from '@carillon/core'
import { type CreateSpeakerOptions, createSpeaker, type VipSpeaker } from '@carillon/speaker'
import { type GossipSettings, type NodeOptions, openNode, type SpeakerNode } from '@carillon/speaker/unstable'
import type { Environment, Instance } from './node.ts'

export const gossipPort = 7946

export interface DaemonOptions extends Partial<Omit<NodeOptions, 'gossip' | 'source'>> {
  readonly gossip?: Partial<GossipSettings>
  /** Runs before the node starts. */
  readonly opened?: (node: SpeakerNode) => void
}

export interface Daemon
  extends Instance,
    Pick<SpeakerNode, 'speaker' | 'cluster' | 'routeFailures' | 'reports'> {
  readonly source: MemorySource
  readonly node: SpeakerNode
}

/** A node on manifests, as `carillon run` starts it. */
export async function daemon(
  { name, peers, ...process }: Environment,
  manifests: readonly object[],
  { gossip, opened, ...options }: DaemonOptions = {},
): Promise<Daemon> {
  const source = new MemorySource(manifests)
  const node = await openNode({
    ...process,
    node: name,
    source,
    standalone: true,
    announcers: [arp(), ndp()],
    log: silentLogger,
    metrics: noMetrics,
    version: '0.0.0',
    gossip: { bind: { address: '0.0.0.0', port: gossipPort }, join: peers, profile: 'fast', ...gossip },
    ...options,
  })
  const { speaker } = node
  let held: ReadonlySet<string> | undefined
  speaker.events.on('announcements:changed', () => {
    held = undefined
  })
  const holds = (address: string): boolean => {
    held ??= new Set(speaker.announcements('layer2').map(({ advertisement }) => advertisement.address))
    return held.has(address)
  }
  opened?.(node)
  const ready = node.start()
  return { ...node, node, source, ready, holds, close: how => ready.then(() => node.close(how)) }
}

export interface Embedded extends Instance {
  readonly speaker: VipSpeaker
}

/** A program with `createSpeaker`, which knows its VIPs from events. Throws if `acquired` and `released` do not alternate. */
export async function embedded(
  environment: Environment,
  options: CreateSpeakerOptions = {},
): Promise<Embedded> {
  const speaker = await createSpeaker({ ...environment, log: silentLogger, ...options })
  const held = new Set<string>()
  const expect = (isValid: boolean, event: string): void => {
    if (!isValid) throw new Error(`${speaker.name}: unexpected ${event}`)
  }
  speaker.on('acquired', ({ address, again }) => {
    expect(held.has(address) === again, `acquired for ${address}, again: ${again}`)
    held.add(address)
  })
  speaker.on('released', ({ address }) => expect(held.delete(address), `released for ${address}`))
  return {
    speaker,
    ready: speaker.ready,
    holds: address => held.has(address),
    close: (how = {}) => speaker.close(how).then(() => expect(held.size === 0, 'close without released')),
  }
}
