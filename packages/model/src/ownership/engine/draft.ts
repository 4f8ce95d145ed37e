import type { VersionedMap } from '@carillon/runtime/unstable'
import type { ServiceRecord } from '../record.ts'

/** The records of the plan that the engine is computing: those of the previous plan, and their changes. */
export class Draft {
  readonly before: VersionedMap<ServiceRecord>
  /** Undefined: deleted. */
  readonly changes: Map<string, ServiceRecord | undefined> = new Map()

  constructor(before: VersionedMap<ServiceRecord>) {
    this.before = before
  }

  get(key: string): ServiceRecord | undefined {
    return this.changes.has(key) ? this.changes.get(key) : this.before.get(key)
  }

  /** The records of the previous plan that have no change yet. */
  unchanged(): readonly ServiceRecord[] {
    return [...this.before.values()].filter(({ key }) => !this.changes.has(key))
  }

  all(): readonly ServiceRecord[] {
    return [...this.unchanged(), ...this.changes.values()].filter(record => record !== undefined)
  }
}
