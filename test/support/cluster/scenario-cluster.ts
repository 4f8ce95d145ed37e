import type { LabNet, Outcome } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'

const system = ['--namespace', 'metallb-system']

/** A Service and the node that announces it. */
interface OwnedService {
  readonly name: string
  readonly owner: string
}

/** A cluster of any distribution, with Carillon and an external client, as the shared scenarios use it. */
export abstract class ScenarioCluster {
  /** Makes Service names unique. A failed test leaves its Service behind, and `kubectl apply` would merge into it. */
  #services = 0
  abstract readonly net: LabNet
  /** The nodes that run speakers and other Pods. */
  abstract readonly nodes: readonly string[]
  /** The IPv4 address of a node. */
  abstract addressOf(node: string): string
  /** Disconnects a host from the network, or reconnects it. */
  abstract cut(host: string, cut: boolean): Promise<void>
  /** Runs kubectl as the cluster's administrator, from the client's host and with the API server of n1. */
  protected abstract runKubectl(args: readonly string[], input?: string): Promise<Outcome>

  /** Runs kubectl and returns its stdout. Throws if kubectl fails. */
  async kubectl(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.runKubectl(args)
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`)
    return stdout
  }

  async apply(...objects: readonly object[]): Promise<string> {
    const list = { apiVersion: 'v1', kind: 'List', items: objects }
    const { code, stdout, stderr } = await this.runKubectl(['apply', '-f', '-'], JSON.stringify(list))
    if (code !== 0) throw new Error(`kubectl apply: ${stderr}`)
    return stdout
  }

  /** Applies one object server-side, as Argo CD and Flux do. Pass `--dry-run=server` for a dry run. */
  async applyServerSide(object: object, ...flags: readonly string[]): Promise<string> {
    const words = ['apply', '--server-side', '--force-conflicts', ...flags, '-f', '-']
    const { code, stdout, stderr } = await this.runKubectl(words, JSON.stringify(object))
    if (code !== 0) throw new Error(`kubectl ${words.join(' ')}: ${stderr}`)
    return stdout
  }

  /** Runs `carillon` in the speaker Pod of a node and returns its stdout. */
  async carillon(node: string, ...args: readonly string[]): Promise<string> {
    const selector = ['--selector', 'component=speaker', '--field-selector', `spec.nodeName=${node}`]
    const pod = await this.kubectl('get', 'pods', ...system, ...selector, '-o', 'name')
    return this.kubectl('exec', pod.trim(), ...system, '--', 'carillon', ...args)
  }

  /** The addresses of a Service, once it has one of each family. */
  addressesOfService(name: string): Promise<readonly string[]> {
    return eventually(`two addresses for ${name}`, async () => {
      const text = await this.kubectl('get', 'service', name, '-o', 'jsonpath={..ingress[*].ip}')
      const addresses = text.split(' ').filter(Boolean)
      return addresses.length === 2 ? addresses : undefined
    })
  }

  /** The node that announces the addresses of a Service. */
  ownerOfService(name: string): Promise<string> {
    return eventually(`an owner of ${name}`, async () => {
      const path = `{.items[?(@.status.serviceName=="${name}")].status.node}`
      const owner = await this.kubectl('get', 'servicel2statuses', ...system, '-o', `jsonpath=${path}`)
      // During a handover, both nodes have a status object.
      return owner === '' || owner.includes(' ') ? undefined : owner
    })
  }

  /** Resolves when no node is in hold-down. A node that has just started or rejoined waits before it takes IPs back. */
  async waitForHoldDown(): Promise<void> {
    await eventually('all nodes to leave hold-down', async () => {
      const status = await this.carillon(this.nodes[0] ?? '', 'status', '--json').catch(() => undefined)
      return (status && !JSON.stringify(JSON.parse(status).members).includes('heldDown')) || undefined
    })
  }

  /** Creates a Service that is not announced by n1, so that the API server of n1 stays reachable while the owner is cut off. */
  serviceNotOnFirst(make: (name: string) => object): Promise<OwnedService> {
    return this.#serviceOwnedBy('beside', owner => owner !== 'n1', make)
  }

  /** Creates a Service that is announced by n1, the node of the first API server. */
  serviceOnFirst(make: (name: string) => object): Promise<OwnedService> {
    return this.#serviceOwnedBy('first', owner => owner === 'n1', make)
  }

  /** Creates Services until one has an accepted owner. The others are deleted last, so that each attempt gets a new address. */
  async #serviceOwnedBy(
    prefix: string,
    accept: (owner: string) => boolean,
    make: (name: string) => object,
  ): Promise<OwnedService> {
    await this.waitForHoldDown()
    const rejected: string[] = []
    for (;;) {
      const name = `${prefix}-${this.#services++}`
      await this.apply(make(name))
      const owner = await this.ownerOfService(name)
      if (accept(owner)) {
        if (rejected.length > 0) await this.kubectl('delete', 'service', ...rejected)
        return { name, owner }
      }
      rejected.push(name)
    }
  }
}
