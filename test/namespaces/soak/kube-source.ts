import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, pod, system } from '../../support/lab/kube-lab.ts'
import { endpoints } from '../../support/lab/manifests.ts'
import { type DesiredState, documentsOf, edited, overlapping } from './desired-state.ts'
import { apiUnreachable, type SharedFault, type Undo, undoSteps } from './fault.ts'
import type { SoakLab } from './soak-lab.ts'
import { SoakProcess } from './soak-process.ts'
import type { SoakSource } from './soak-source.ts'

const program = fileURLToPath(new URL('../../support/programs/api-server.mjs', import.meta.url))

/** A command for the API server process; see test/support/programs/api-server.mjs. */
interface Command {
  readonly apply?: string
  readonly delete?: readonly ObjectKey[]
  readonly fault?: string
  readonly with?: readonly number[]
}

interface ObjectKey {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly namespace: string
}

const overlappingKey: ObjectKey = {
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  name: 'overlapping',
  namespace: system,
}

/** A test API server and two controllers on the client host, for `carillon speaker`. */
export class KubeSource implements SoakSource {
  readonly processes: SoakProcess[] = []
  readonly #lab: SoakLab
  readonly #host: string
  readonly #folder: string
  readonly #waiting: (() => void)[] = []
  #api: ChildProcess | undefined
  #wanted: DesiredState | undefined

  private constructor(lab: SoakLab, host: string, folder: string) {
    this.#lab = lab
    this.#host = host
    this.#folder = folder
  }

  /**
   * @param host the lab host that runs the API server and the controllers
   * @param address the IP of that host
   */
  static async start(lab: SoakLab, host: string, address: string, folder: string): Promise<KubeSource> {
    const source = new KubeSource(lab, host, folder)
    try {
      await source.#start(address)
      return source
    } catch (error) {
      await source[Symbol.asyncDispose]()
      throw error
    }
  }

  async #start(address: string): Promise<void> {
    const nodes = [...this.#lab.nodes.values()]
    await mkdir(join(this.#folder, 'secret'))
    await writeFile(join(this.#folder, 'secret', 'secretkey'), 'A'.repeat(22))
    const objects = join(this.#folder, 'objects.yaml')
    const text = [
      `---\napiVersion: v1\nkind: Namespace\nmetadata: { name: ${system} }\n`,
      ...nodes.map(node => pod(`speaker-${node.name}`, node.address)),
      ...documentsOf(
        this.#lab.wanted,
        nodes.map(({ name }) => name),
      ).nodes,
    ]
    await writeFile(objects, text.join(''))
    const api = this.#lab.net.spawn(this.#host, process.execPath, [program, address, this.#folder, objects], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#api = api
    if (api.stdout) createInterface(api.stdout).on('line', () => this.#waiting.shift()?.())
    await eventually('the API server runs', () => existsSync(this.#kubeconfig) || undefined)
    for (const number of [0, 1]) {
      const { net } = this.#lab
      this.processes.push(await SoakProcess.on(net, this.#host, `controller-${number}`, this.#folder))
      this.#startController(number)
    }
  }

  speakerArgs(node: string): readonly string[] {
    const own = ['--node-name', node, '--pod-name', `speaker-${node}`, '--ml-labels', 'component=speaker']
    const gossip = ['--ml-bindaddr', this.#lab.node(node).address]
    return [
      'speaker',
      ...this.#cluster,
      ...own,
      ...gossip,
      '--ml-secret-key-path',
      join(this.#folder, 'secret'),
    ]
  }

  async apply(wanted: DesiredState): Promise<void> {
    const names = [...this.#lab.nodes.keys()]
    const [next, last] = [documentsOf(wanted, names), this.#wanted && documentsOf(this.#wanted, names)]
    const configuration = next.configuration.filter(text => !last?.configuration.includes(text))
    const services = [...next.services]
      .filter(([name]) => !last?.services.has(name))
      .map(([name, text]) => inDefault(text + endpoints(name, ...names)))
    const gone = [...(last?.services.keys() ?? [])].filter(name => !next.services.has(name))
    const namespace = 'default'
    this.#wanted = wanted
    await this.#send({
      apply: [...configuration.map(inSystem), ...services].join(''),
      delete: gone.flatMap(name => [
        { apiVersion: 'v1', kind: 'Service', name, namespace },
        { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', name: `${name}-1`, namespace },
      ]),
    })
  }

  async inject(fault: SharedFault, choice: number): Promise<Undo> {
    const lab = this.#lab
    const before = lab.wanted
    const after = edited(before, [...lab.nodes.keys()], choice)
    if (fault.startsWith('api')) for (const process of lab.programs) process.allowErrors(apiUnreachable)
    switch (fault) {
      case 'apiAway':
        await this.#send({ fault: 'down' })
        // Changes from just before the outage arrive only after it.
        await this.apply(after)
        return undoSteps(
          async () => {
            await this.#send({ fault: 'up' })
            lab.wanted = after
          },
          () => lab.want(before),
        )
      case 'apiFrozen':
        this.#api?.kill('SIGSTOP')
        return undoSteps(() => this.#api?.kill('SIGCONT'))
      case 'apiErrors':
        if (choice % 2 === 0) await this.#send({ fault: 'internalErrors', with: [20 + 30 * choice] })
        else await this.#send({ fault: 'tooManyRequests', with: [20 + 30 * choice] })
        await this.#send({ fault: 'slow', with: [100 * choice] })
        // Force reconnects; otherwise most clients would send no request during the fault.
        await this.#send({ fault: 'endWatches' })
        return undoSteps(() => this.#send({ fault: 'clear' }))
      case 'apiForgets':
        await this.#send({ fault: 'gone' })
        return undoSteps()
      case 'apiDrops':
        await this.#send({ fault: choice % 2 === 0 ? 'dropWatches' : 'endWatches' })
        return undoSteps()
      case 'controller': {
        const number = choice % 2
        await this.processes[number]?.end(choice < 3 ? 'SIGKILL' : 'SIGTERM')
        return undoSteps(() => this.#startController(number))
      }
      case 'brokenEdit':
        // The edit changes no announcement, so the round does not wait for a node whose watch is still in TCP's back-off.
        for (const process of lab.programs)
          process.allowErrors(/"kind":"IPAddressPool","name":"overlapping"/, { rounds: 2 })
        await this.#send({ apply: inSystem(overlapping) })
        return undoSteps(() => this.#send({ delete: [overlappingKey] }))
      case 'diskFull':
        for (const process of lab.programs) process.fillDisk()
        await lab.want(after)
        return undoSteps(
          () => {
            for (const { disk } of lab.programs) disk.free()
          },
          () => lab.want(before),
        )
      default:
        throw new Error(`Kubernetes knows no ${fault}`)
    }
  }

  get #kubeconfig(): string {
    return join(this.#folder, 'kubeconfig')
  }

  get #cluster(): readonly string[] {
    return ['--kubeconfig', this.#kubeconfig, '--namespace', system]
  }

  #startController(number: number): void {
    const own = ['--http', `127.0.0.1:${7480 + number}`, '--webhook-mode', 'disabled']
    this.processes[number]?.start(['controller', ...this.#cluster, ...own])
  }

  /** Sends a command and resolves when the API server has executed it. */
  #send(command: Command): Promise<void> {
    return new Promise(resolve => {
      this.#waiting.push(resolve)
      this.#api?.stdin?.write(`${JSON.stringify(command)}\n`)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.processes) await process[Symbol.asyncDispose]()
    this.#api?.kill('SIGKILL')
  }
}
