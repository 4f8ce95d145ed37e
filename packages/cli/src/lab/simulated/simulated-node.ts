import { randomBytes } from 'node:crypto'
import { arp, ndp } from '@carillon/arp'
import { type ManifestFiles, ManifestSource, type SpeakerStatus } from '@carillon/core'
import { noMetrics, silentLogger } from '@carillon/runtime'
import type { MemoryMachine, MemoryProcess } from '@carillon/runtime/testing'
import { openNode, type SpeakerNode } from '@carillon/speaker/unstable'
import { Feed } from '../../dashboard/feed.ts'
import { Timeline } from '../../dashboard/timeline.ts'
import { servedBy } from '../../http/served.ts'
import { version } from '../../version.ts'
import type { LabSignal } from '../failover-lab.ts'

/** Shared by all simulated nodes, which would otherwise warn that gossip has no key. */
const gossipKey = Buffer.from(randomBytes(32).toString('base64'))

/** A speaker process that has not exited. */
interface Running {
  readonly process: MemoryProcess
  readonly node: SpeakerNode
  readonly feed: Feed
}

/** A simulated machine, with the speaker that `carillon run` assembles. */
export class SimulatedNode {
  readonly #machine: MemoryMachine
  readonly #files: ManifestFiles
  readonly #peers: readonly string[]
  #running: Running | undefined
  #resume: (() => void) | undefined
  #reconnect: (() => void) | undefined

  constructor(machine: MemoryMachine, files: ManifestFiles, peers: readonly string[]) {
    this.#machine = machine
    this.#files = files
    this.#peers = peers
  }

  /** The dashboard's feed, while the speaker is running. */
  get feed(): Feed | undefined {
    return this.#running?.feed
  }

  get state(): 'up' | 'not running' | 'frozen' | 'link cut' {
    if (!this.#running) return 'not running'
    if (this.#resume) return 'frozen'
    return this.#reconnect ? 'link cut' : 'up'
  }

  status(): SpeakerStatus | undefined {
    return this.#running?.node.speaker.status()
  }

  /** Starts the speaker, unless it is running. The speaker joins its peers while the clock runs. */
  async start(): Promise<void> {
    if (this.#running) return
    const process = this.#machine.spawn()
    const { clock } = process.options
    const node = await openNode({
      ...process.options,
      node: this.#machine.name,
      source: new ManifestSource({ files: this.#files, clock }),
      standalone: true,
      announcers: [arp(), ndp()],
      log: silentLogger,
      metrics: noMetrics,
      version,
      gossip: {
        bind: { address: '0.0.0.0', port: 7946 },
        join: this.#peers,
        profile: 'fast',
        key: gossipKey,
      },
    })
    const { speaker, reports, cluster } = node
    const epoch = randomBytes(6).toString('hex')
    const timeline = Timeline.of(speaker)
    const { status } = servedBy(speaker, undefined, undefined, node.routeFailures)
    const feed = new Feed({
      speaker,
      status,
      timeline,
      reports,
      clock,
      epoch,
      ...(cluster && { gossip: cluster }),
    })
    this.#running = { process, node, feed }
    void node.start()
  }

  signal(signal: LabSignal): void {
    const running = this.#running
    if (!running) return
    const { process, node, feed } = running
    if (signal === 'SIGSTOP') {
      this.#resume ??= process.pause()
      return
    }
    this.#resume?.()
    this.#resume = undefined
    if (signal === 'SIGCONT') return
    this.#running = undefined
    feed[Symbol.dispose]()
    if (signal === 'SIGKILL') process.kill()
    else void node.close().finally(() => process.kill())
  }

  cut(isCut: boolean): void {
    this.#reconnect?.()
    this.#reconnect = isCut ? this.#machine.isolate() : undefined
  }
}
