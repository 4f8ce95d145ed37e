import { EventEmitter } from 'node:events'
import { type AddressEntry, followInformer } from '@carillon/speaker'
import { controllers, names } from './controllers.ts'

/** A FloatingIP has an address, and a Pod has a node. */
interface Fields {
  readonly key: string
  readonly address?: string
  readonly node?: string
}

type ApiObject = Fields & { readonly metadata: { readonly resourceVersion: string } }

class Informer extends EventEmitter {
  objects: readonly ApiObject[] = []
  version = '10'
  /** The delay of watch events. `Infinity` drops them. */
  delayMs = 0

  async start(): Promise<void> {}
  async stop(): Promise<void> {}
  list = (): readonly ApiObject[] => this.objects
  latestResourceVersion = (): string => this.version
}

function entriesOf(objects: readonly ApiObject[]): AddressEntry[] {
  return objects.flatMap(({ key, address }) => {
    if (address === undefined) return []
    const nodes = objects.flatMap(pod => (pod.key === key && pod.node) || [])
    return { key, address, ...(nodes.length > 0 && { nodes }) }
  })
}

interface ProgramOptions {
  /** The kinds that a node follows. */
  readonly kinds?: (node: string) => readonly string[]
  /** Converts the revision for `setAddresses`. */
  readonly convert?: (revision: string | undefined) => string | number | undefined
}

/** Three controllers whose VIPs follow Pods, as in the tutorial, and their API server. */
export async function informerControllers(options: ProgramOptions = {}) {
  const { kinds = () => ['ips', 'pods'], convert = revision => revision } = options
  const cluster = await controllers([])
  const { clock } = cluster.site
  const etcd = { revision: 10, kinds: new Map<string, Map<string, ApiObject>>() }
  const informers = new Map<string, Informer>()

  function informer(node: string, kind: string): Informer {
    const found = informers.get(`${node}/${kind}`) ?? new Informer()
    informers.set(`${node}/${kind}`, found)
    return found
  }

  /** Sends the current objects and revision to an informer. */
  function sync(node: string, kind: string): void {
    const target = informer(node, kind)
    if (target.delayMs === Infinity) return
    const state = { objects: [...(etcd.kinds.get(kind)?.values() ?? [])], version: String(etcd.revision) }
    clock.after(target.delayMs, () => Object.assign(target, state).emit('change'))
  }

  /** Stores an object, or deletes it if there are no fields. */
  function write(kind: string, name: string, fields?: Fields): void {
    const objects = etcd.kinds.get(kind) ?? new Map<string, ApiObject>()
    etcd.kinds.set(kind, objects)
    etcd.revision++
    if (fields) objects.set(name, { ...fields, metadata: { resourceVersion: String(etcd.revision) } })
    else objects.delete(name)
    for (const node of names) sync(node, kind)
  }

  const subscriptions = names.map(node =>
    followInformer(
      kinds(node).map(kind => informer(node, kind)),
      (lists, { revision }) =>
        cluster.speaker(node).setAddresses(entriesOf(lists.flat()), { revision: convert(revision) }),
      { clock },
    ),
  )
  const close = async (): Promise<void> => void (await Promise.all(subscriptions.map(each => each.close())))
  return { ...cluster, etcd, informer, sync, write, close }
}
