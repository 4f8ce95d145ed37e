import { inspect } from 'node:util'
import { checkArgument, checkKnownOptions, compareText, isList, isRecord } from '@carillon/runtime/unstable'
import { expectOption } from './environment.ts'
import type { NodeDescription } from './virtual-address.ts'

/** Converts nodes to Node objects with only the fields that elections use, and lists their IPs. Throws for a node without a name, and for an unknown field next to `name`. */
export function readNodes(nodes: Iterable<NodeDescription>): {
  readonly objects: readonly object[]
  /** The hostname labels that differ from the node name. */
  readonly hostnames: ReadonlyMap<string, string>
  readonly addresses: readonly { readonly name: string; readonly address: string }[]
} {
  checkArgument(isList(nodes), 'nodes', "a list such as [{ name: 'node-a' }]")
  const all = [...nodes].map(plainNode).sort((a, b) => compareText(a.name, b.name))
  return {
    objects: all.map(({ name, labels, address }) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { 'kubernetes.io/hostname': name, ...labels } },
      status: { addresses: address === undefined ? [] : [{ type: 'InternalIP', address }] },
    })),
    hostnames: new Map(
      all
        .map(({ name, labels }) => [name, labels?.['kubernetes.io/hostname'] ?? name] as const)
        .filter(([name, hostname]) => name !== hostname),
    ),
    addresses: all.flatMap(({ name, address }) => (address === undefined ? [] : { name, address })),
  }
}

function plainNode(node: NodeDescription): Extract<NodeDescription, { readonly name: string }> {
  expectOption(isRecord(node), 'each of the nodes', "an object such as { name: 'node-a' }", node)
  if ('name' in node) {
    checkKnownOptions('setNodes', node, ['name', 'labels', 'address'])
    return node
  }
  const { name, labels } = node.metadata ?? {}
  if (name === undefined) throw new TypeError(`a node needs a name, or metadata.name: ${inspect(node)}`)
  return { name, labels, address: node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address }
}
