import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { beforeAll, expect, it } from 'vitest'
import { metallbSpeaker, startMetallbSpeaker } from '../../support/cluster/metallb.ts'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { elected } from '../../support/peers/elected.ts'

const nodes = ['node-a', 'node-b', 'node-c'] as const
const candidates = Array.from({ length: 21 }, (_, i) => `10.77.0.${100 + i}`)
/** Two IPs for each owner. A speaker that cannot gossip answers for all of them. */
const addresses = nodes.flatMap(name => candidates.filter(ip => elected(ip, nodes) === name).slice(0, 2))

/** Below the minute after which MetalLB's speakers join again on their own. */
const withinMs = 45_000

/** Nodes that run either kind of speaker, and a client that sends ARP requests. */
class MixedLab implements AsyncDisposable {
  readonly kube: KubeLab
  readonly #program: string
  readonly #metallb = new Map<string, ChildProcess>()

  private constructor(kube: KubeLab, program: string) {
    this.kube = kube
    this.#program = program
  }

  static async build(name: string, program: string): Promise<MixedLab> {
    const services = addresses.map((ip, i) => {
      const status = `status: { loadBalancer: { ingress: [{ ip: ${ip} }] } }\n`
      return inDefault(service(`web-${i}`, { addresses: [ip] }) + status + endpoints(`web-${i}`, ...nodes))
    })
    const configuration = [inSystem(pool('lan', '10.77.0.100-10.77.0.120')), inSystem(l2('all'))]
    const objects = [...nodes.map(name => node(name)), ...configuration, ...services]
    return new MixedLab(await KubeLab.build(name, nodes, objects, { gossip: 'fast' }), program)
  }

  start(name: string, kind: 'metallb' | 'carillon'): void {
    if (kind === 'carillon') this.kube.speaker(name)
    else this.#metallb.set(name, startMetallbSpeaker(this.kube, this.#program, name))
  }

  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.#metallb.get(name)
    if (!child) {
      await this.kube.end(name, signal)
      return
    }
    this.#metallb.delete(name)
    child.kill(signal)
    await once(child, 'exit')
  }

  async replace(name: string, kind: 'metallb' | 'carillon'): Promise<void> {
    await this.stop(name)
    this.start(name, kind)
    await this.expectOwners()
  }

  /** Waits until the client gets one reply for each IP, from the node that the running speakers should elect. */
  async expectOwners(): Promise<void> {
    const running = [...this.#metallb.keys(), ...this.kube.running]
    const wanted = addresses.map(ip => elected(ip, running)).join(' ')
    const responders = async (): Promise<string> =>
      (await Promise.all(addresses.map(ip => this.kube.answering(ip)))).join(' ')
    await eventually(`the responders to be ${wanted}`, responders, found => found === wanted, { withinMs })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kube[Symbol.asyncDispose]()
  }
}

describeLab("migration from the pinned MetalLB's speaker", ['go', 'arping'], () => {
  let program = ''
  // The first compile takes minutes.
  beforeAll(() => {
    program = metallbSpeaker()
  })

  it('every IP has one owner after each node is migrated, and after each is rolled back', async () => {
    await using lab = await MixedLab.build('migrate', program)
    for (const name of nodes) lab.start(name, 'metallb')
    await lab.expectOwners()
    for (const name of nodes) await lab.replace(name, 'carillon')
    for (const name of nodes) await lab.replace(name, 'metallb')
  })

  it('each kind takes over from a crashed speaker of the other kind, and doctor reaches MetalLB', async () => {
    await using lab = await MixedLab.build('crash', program)
    lab.start('node-a', 'carillon')
    lab.start('node-b', 'metallb')
    lab.start('node-c', 'metallb')
    await lab.expectOwners()
    const peer = `${lab.kube.addressOf('node-b')}:7946`
    const flags = [...lab.kube.doctorFlags('node-a'), '--gossip-join', peer]
    const { stdout } = await lab.kube.speakers.carillon('node-a', 'doctor', '--json', ...flags)
    const { findings } = JSON.parse(stdout) as { readonly findings: readonly object[] }
    for (const path of ['TCP', 'UDP', 'back'])
      expect(findings).toContainEqual(expect.objectContaining({ subject: `${peer} ${path}`, result: 'ok' }))
    for (const [name, kind] of [
      ['node-b', 'metallb'],
      ['node-a', 'carillon'],
    ] as const) {
      await lab.stop(name, 'SIGKILL')
      await lab.expectOwners()
      lab.start(name, kind)
      await lab.expectOwners()
    }
  })
})
