import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { broken, type DesiredState, edited, half, manifestsOf } from './desired-state.ts'
import { type SharedFault, type Undo, undoSteps } from './fault.ts'
import type { SoakLab } from './soak-lab.ts'
import type { SoakSource } from './soak-source.ts'

const file = 'manifests/cluster.yaml'

/** Manifests on the disk of each node, for `carillon run`. */
export class FileSource implements SoakSource {
  readonly processes = []
  readonly #lab: SoakLab

  constructor(lab: SoakLab) {
    this.#lab = lab
  }

  speakerArgs(node: string): readonly string[] {
    const { process, address } = this.#lab.node(node)
    const others = [...this.#lab.nodes.values()].filter(other => other.address !== address)
    const peers = others.flatMap(other => ['--gossip-join', other.address])
    return [
      'run',
      '--node',
      node,
      '--manifests',
      join(process.disk.path, 'manifests'),
      '--accept',
      'none',
      ...this.#lab.keyFlags,
      ...peers,
    ]
  }

  async apply(wanted: DesiredState): Promise<void> {
    await this.#write(this.#text(wanted))
  }

  async inject(fault: SharedFault, choice: number): Promise<Undo> {
    const text = this.#text(this.#lab.wanted)
    if (fault === 'diskFull') return this.#diskFull(choice)
    for (const { process } of this.#lab.nodes.values())
      process.allowErrors(/the configuration has invalid objects/)
    if (fault === 'brokenEdit') await this.#write(broken(text, choice))
    else
      for (const { process } of this.#lab.nodes.values())
        await writeFile(join(process.disk.path, file), half(text, choice))
    return undoSteps(() => this.#write(text))
  }

  /** Writes an edit to a full disk, then writes it again once space is free. */
  async #diskFull(choice: number): Promise<Undo> {
    const lab = this.#lab
    const nodes = [...lab.nodes.values()]
    const before = lab.wanted
    const after = edited(before, [...lab.nodes.keys()], choice)
    const since = new Map(
      await Promise.all(
        nodes.map(async node => [node.name, (await node.status('nothing'))?.now ?? ''] as const),
      ),
    )
    for (const { process } of nodes) {
      process.allowErrors(/ENOSPC/)
      process.fillDisk()
      process.disk.writeInto(file, this.#text(after), (1 + choice) / 8)
    }
    for (const node of nodes)
      await eventually(
        `${node.name} reports that its disk is full`,
        async () =>
          (await node.status('nothing'))?.events.some(
            ({ type, at, message }) =>
              type === 'sourceFailed' &&
              at >= (since.get(node.name) ?? '') &&
              message.includes('its disk is full'),
          ) || undefined,
      )
    return undoSteps(
      async () => {
        for (const { process } of nodes) process.disk.free()
        await lab.want(after)
        for (const { name, process } of nodes)
          await eventually(`${name} writes its log again`, () => process.hasLogged(/ENOSPC/) || undefined)
      },
      () => lab.want(before),
    )
  }

  #text(wanted: DesiredState): string {
    return manifestsOf(wanted, [...this.#lab.nodes.keys()])
  }

  async #write(text: string): Promise<void> {
    for (const { process } of this.#lab.nodes.values()) await process.disk.write(file, text)
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
