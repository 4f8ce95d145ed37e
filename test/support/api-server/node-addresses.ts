import { KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { ServiceLB, serviceLBKinds } from '@carillon/kubernetes/servicelb'
import type { ClassOptions } from '@carillon/model'
import type { Json } from './json.ts'
import { KubeFixture } from './kube-fixture.ts'

/** Properties of a node. */
interface NodeExtra {
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly object[]
}

/** A test cluster in which `ServiceLB` publishes node IPs for Services. */
export class ServiceLBFixture implements AsyncDisposable {
  readonly fixture: KubeFixture
  readonly #open: AsyncDisposable[] = []

  private constructor(fixture: KubeFixture) {
    this.fixture = fixture
  }

  static async begin(): Promise<ServiceLBFixture> {
    return new ServiceLBFixture(await KubeFixture.begin())
  }

  async addNode(name: string, address: string, { labels = {}, taints = [] }: NodeExtra = {}): Promise<void> {
    await this.fixture.server.store.create({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels },
      spec: { taints },
      status: {
        addresses: [{ type: 'InternalIP', address }],
        conditions: [{ type: 'Ready', status: 'True' }],
      },
    })
  }

  /** Starts another `ServiceLB` instance. */
  async run(identity = 'one', classes: ClassOptions = {}): Promise<ServiceLB> {
    const { client, namespace, clock, random, log, metrics } = this.fixture
    const common = { client, namespace, clock, random, log, metrics }
    const source = new KubernetesSource({ ...common, kinds: serviceLBKinds })
    const election = new LeaderElection({ ...common, name: 'carillon-servicelb', identity })
    const one = new ServiceLB({ ...common, ...classes, source, election })
    this.#open.push(source, election, one)
    await one.start()
    return one
  }

  /** Returns the stored Service. */
  async stored(name: string, namespace = 'default'): Promise<Json | undefined> {
    return this.fixture.server.store.get<Json>({ apiVersion: 'v1', kind: 'Service', namespace, name })
  }

  /** The addresses in the status of a Service. */
  async of(name: string): Promise<string> {
    const found = await this.stored(name)
    return (found?.status?.loadBalancer?.ingress ?? []).map(({ ip }: Json) => ip).join(' ')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#open.reverse()) await one[Symbol.asyncDispose]()
    await this.fixture[Symbol.asyncDispose]()
  }
}
