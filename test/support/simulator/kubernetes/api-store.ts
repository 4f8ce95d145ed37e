export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly labels?: object
    readonly annotations?: object
  }
  readonly [field: string]: unknown
}

interface Change {
  readonly plural: string
  readonly type: 'ADDED' | 'MODIFIED'
  readonly object: Manifest
}

/** The objects of the simulated API server, with their whole history. Objects are never deleted. */
export class ApiStore {
  /** The idle watches. */
  readonly listeners = new Set<() => void>()
  readonly #history: Change[] = []
  /** The last manifest of each object, as JSON. */
  readonly #applied = new Map<string, string>()

  get version(): number {
    return this.#history.length
  }

  /** Creates or replaces an object. An unchanged manifest has no effect. */
  apply(manifest: Manifest): void {
    const plural = `${manifest.kind.toLowerCase()}s`
    const uid = `${plural}-${manifest.metadata.name}`
    const before = this.#applied.get(uid)
    const json = JSON.stringify(manifest)
    if (json === before) return

    this.#applied.set(uid, json)
    const metadata = { ...manifest.metadata, uid, resourceVersion: String(this.version + 1) }
    this.#history.push({ plural, type: before ? 'MODIFIED' : 'ADDED', object: { ...manifest, metadata } })
    this.wakeWatches()
  }

  /** Makes each watch check for new events, and for a broken connection. */
  wakeWatches(): void {
    for (const listener of this.listeners) listener()
  }

  list(plural: string): readonly Manifest[] {
    const newest = new Map(this.changesAfter(0, plural).map(({ object }) => [object.metadata.name, object]))
    return [...newest.values()]
  }

  changesAfter(version: number, plural: string): readonly Change[] {
    return this.#history.slice(version).filter(change => change.plural === plural)
  }
}
