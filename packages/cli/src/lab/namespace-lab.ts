import { setTimeout } from 'node:timers/promises'
import type { SpeakerStatus } from '@carillon/core'
import type { Answer } from './answers.ts'
import { type FailoverLab, type LabSignal, labAddresses } from './failover-lab.ts'
import { LabClient } from './lab-client.ts'
import { LabNet, type LabPort } from './lab-net.ts'
import { LabSpeakers } from './lab-speakers.ts'
import { labManifests } from './manifests.ts'

/** Real processes in network namespaces, which a bridge connects. */
export class NamespaceLab implements FailoverLab {
  readonly nodes: readonly string[]
  readonly title: string
  readonly programs = `"carillon run" and a web server that answers with its node's name`
  readonly #net = new LabNet('lab')
  readonly #speakers: LabSpeakers
  readonly #ports = new Map<string, LabPort>()
  readonly #disposed = new AbortController()
  #client: LabClient | undefined

  constructor(nodes: readonly string[]) {
    this.nodes = nodes
    this.title = `A bridge, ${nodes.length} nodes and a client, each in a network namespace`
    const addresses = new Map(nodes.map((node, i) => [node, `10.77.0.1${i + 1}`] as const))
    this.#speakers = new LabSpeakers(this.#net, addresses)
  }

  get answers(): readonly Answer[] {
    return this.#client?.answers ?? []
  }

  async build(): Promise<void> {
    const net = this.#net
    await this.edit([])
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['10.77.0.1/24', 'fd77::1/64'])
    for (const [i, node] of this.nodes.entries()) {
      await net.host(node)
      this.#ports.set(node, await net.join('switch', node, [`10.77.0.1${i + 1}/24`, `fd77::1${i + 1}/64`]))
      await net.serve(node, labAddresses)
      this.#speakers.serveWeb(node)
      this.#speakers.start(node)
    }
    this.#client = new LabClient(net, 'client', labAddresses[0])
  }

  now(): number {
    return performance.now()
  }

  pause(ms: number): Promise<void> {
    return setTimeout(ms, undefined, { signal: this.#disposed.signal })
  }

  edit(without: readonly string[]): Promise<void> {
    return this.#speakers.edit(labManifests({ nodes: this.nodes, addresses: labAddresses, without }))
  }

  async cut(node: string, isCut: boolean): Promise<void> {
    const port = this.#ports.get(node)
    if (port) await this.#net.cut(port, isCut)
  }

  signal(node: string, signal: LabSignal): void {
    this.#speakers.signal(node, signal)
  }

  start(node: string): void {
    this.#speakers.start(node)
  }

  status(node: string): Promise<SpeakerStatus | undefined> {
    return this.#speakers.status(node)
  }

  async neighbour(): Promise<string> {
    return (await this.#net.ipIn('client', 'neigh', 'show', labAddresses[0])).trim()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed.abort()
    await this.#net[Symbol.asyncDispose]()
    await this.#speakers[Symbol.asyncDispose]()
  }
}
