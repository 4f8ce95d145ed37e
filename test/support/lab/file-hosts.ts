import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { bin, SpeakerLab } from './speaker-lab.ts'

/** Hosts that run one configuration file, with the directories that the systemd unit gives them. */
export class FileHosts implements AsyncDisposable {
  readonly lab: SpeakerLab
  readonly path: string
  /** Fields for hooks that `calls` reports. */
  readonly roleHooks: string

  private constructor(lab: SpeakerLab) {
    this.lab = lab
    this.path = join(lab.folder, 'carillon.conf')
    this.roleHooks = `onMove: /bin/echo master $CARILLON_ADDRESS $CARILLON_AGAIN >> ${lab.folder}/$CARILLON_TO.log
onRelease: /bin/echo backup $CARILLON_ADDRESS >> ${lab.folder}/$CARILLON_FROM.log`
  }

  static async build(name: string, nodes: readonly string[] = ['node-a', 'node-b']): Promise<FileHosts> {
    const lab = await SpeakerLab.build(name, { nodes, manifests: '' })
    for (const node of nodes) await mkdir(join(lab.folder, node))
    return new FileHosts(lab)
  }

  /** Writes the file, with `peers` in its first line. Appends the lab's `keyFile`, unless the text has that field. */
  async write(text: string): Promise<void> {
    const { lab } = this
    const key = /^keyFile:/m.test(text) ? '' : `keyFile: ${lab.keyFile}\n`
    await lab.file('carillon.conf', `peers: [${lab.nodes.map(node => lab.address(node))}]\n${text}\n${key}`)
  }

  launch(node: string, program = bin): void {
    const { folder } = this.lab
    const env = { ...process.env, STATE_DIRECTORY: folder, RUNTIME_DIRECTORY: join(folder, node) }
    this.lab.launch(node, [process.execPath, program, 'run', '--node', node, '--config', this.path], { env })
  }

  async start(text: string, program = bin): Promise<void> {
    await this.write(text)
    for (const node of this.lab.nodes) this.launch(node, program)
    await this.lab.waitForCluster()
  }

  /** Reloads one host after the other, as the unit does. Returns each host's reasons for a refusal. */
  async reload(nodes: readonly string[], text: string): Promise<readonly string[]> {
    await this.write(text)
    const results = []
    for (const node of nodes) {
      const path = join(this.lab.folder, node, 'reloaded')
      await rm(path, { force: true })
      this.lab.signal(node, 'SIGHUP')
      const read = () =>
        readFile(path, 'utf8').then(
          result => ({ result }),
          () => undefined,
        )
      results.push((await eventually(`the reload of ${node}`, read)).result)
    }
    return results
  }

  /** The lines "ROLE VIP" that the hooks of each host have written. */
  async calls(): Promise<Readonly<Record<string, readonly string[]>>> {
    const calls: Record<string, readonly string[]> = {}
    for (const node of this.lab.nodes) {
      const text = await readFile(join(this.lab.folder, `${node}.log`), 'utf8').catch(() => '')
      calls[node] = text.split('\n').filter(Boolean)
    }
    return calls
  }

  async holders(address: string): Promise<readonly string[]> {
    const holders = []
    for (const node of this.lab.nodes)
      if ((await this.lab.net.ipIn(node, 'address', 'show', 'lo')).includes(` ${address}/`))
        holders.push(node)
    return holders
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.lab[Symbol.asyncDispose]()
  }
}
