import { listed } from '@carillon/runtime/unstable'
import { load } from 'js-yaml'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { fieldsOf, textOf } from '../fields.ts'
import { type RelatedContext, type RelatedKind, RelatedObjects } from './related-objects.ts'

const otherwise = (resource: string): string =>
  `may not read ${resource}, so kube-proxy's IPVS mode, in which node IPs must not be published, may go undetected`

/** Whether kube-proxy or K3s arguments select IPVS mode. K3s records `--a=b` as one string or as two. */
const choosesIpvs = (args: readonly unknown[]): boolean =>
  /(^|[=\s-])proxy-mode[=\s]+"?ipvs\b/.test(args.map(textOf).join(' '))

const textsIn = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** Parses JSON or YAML; undefined if the text is invalid. */
function parsed(text: unknown): unknown {
  try {
    return load(textOf(text))
  } catch {
    return undefined
  }
}

const usesIpvs = {
  ConfigMap: object => fieldsOf(parsed(fieldsOf(object.data)['config.conf'])).mode === 'ipvs',
  Node: ({ metadata: { annotations = {} } }) =>
    ['k3s.io/node-args', 'rke2.io/node-args'].some(key => choosesIpvs(textsIn(parsed(annotations[key])))),
  Pod: ({ spec }) =>
    textsIn(fieldsOf(spec).containers)
      .map(fieldsOf)
      .some(({ command, args }) => choosesIpvs([...textsIn(command), ...textsIn(args)])),
} as const satisfies Readonly<Record<string, (object: KubeObject) => boolean>>

/** Keeps only the names of objects that indicate IPVS mode, because their arguments may contain secrets. */
const ipvsEvidence = (kind: keyof typeof usesIpvs): RelatedKind<KubeObject>['transform'] => {
  const indicatesIpvs: (object: KubeObject) => boolean = usesIpvs[kind]
  return object => {
    const { namespace, name = '' } = object.metadata
    const path = namespace === undefined ? name : `${namespace}/${name}`
    return indicatesIpvs(object) ? { kind, metadata: { name: path } } : undefined
  }
}

const namespace = 'kube-system'

const kinds: readonly RelatedKind<KubeObject>[] = [
  // kubeadm, Kubespray and k0s.
  {
    type: resourceTypes.configMaps,
    select: { namespace, fieldSelector: 'metadata.name=kube-proxy' },
    transform: ipvsEvidence('ConfigMap'),
    forbiddenWarning: otherwise('the ConfigMap kube-system/kube-proxy'),
  },
  // K3s and RKE2.
  {
    type: resourceTypes.nodes,
    select: { metadataOnly: true },
    transform: ipvsEvidence('Node'),
    forbiddenWarning: otherwise('nodes'),
  },
  // Talos and kOps.
  {
    type: resourceTypes.pods,
    select: { namespace, labelSelector: 'k8s-app=kube-proxy' },
    transform: ipvsEvidence('Pod'),
    forbiddenWarning: otherwise('the Pods of kube-proxy'),
  },
]

/**
 * Detects whether kube-proxy runs in IPVS mode on any node. In that mode kube-proxy binds every published IP
 * on every node, so each node would treat the IPs of the other nodes as local.
 *
 * A changed mode takes effect only when kube-proxy restarts, which cannot be observed. A detection therefore
 * lasts until this process exits.
 */
export class IpvsDetector implements AsyncDisposable {
  readonly #context: RelatedContext
  readonly #sources: readonly RelatedObjects<KubeObject>[]
  readonly #found = new Set<string>()

  constructor(context: RelatedContext) {
    this.#context = context
    const changed = (): void => this.#onChanged()
    this.#sources = kinds.map(kind => new RelatedObjects<KubeObject>({ ...context, changed }, kind))
  }

  /** Resolves once the objects have been listed. */
  async start(): Promise<void> {
    await Promise.all(this.#sources.map(source => source.start()))
  }

  /** The objects that indicate IPVS mode, such as `ConfigMap kube-system/kube-proxy`. */
  names(): readonly string[] {
    return [...this.#found]
  }

  /** Why node IPs must not be published, and how to fix that; undefined if IPVS was not detected. */
  refusal(): string | undefined {
    if (this.#found.size === 0) return undefined
    return `kube-proxy uses IPVS (${listed(this.names(), 2)}), so every node would treat the IPs of the other nodes as local: set its mode to nftables or iptables, restart it on all nodes, then restart this program; or assign IPs from a pool instead`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#sources.map(source => source[Symbol.asyncDispose]()))
  }

  #onChanged(): void {
    const isNew = this.#found.size === 0
    for (const { kind, metadata } of this.#sources.flatMap(source => source.current()))
      this.#found.add(`${kind} ${metadata.name}`)
    const refusal = this.refusal()
    if (refusal === undefined || !isNew) return
    this.#context.log.error({}, `no addresses are published: ${refusal}`)
    this.#context.changed()
  }
}
