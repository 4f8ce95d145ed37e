import { clone } from '../api/clone.ts'
import type { OwnerReference } from '../api/object.ts'
import { Refusal } from '../api/status.ts'
import type { ApiType } from '../kinds/api-type.ts'
import type { Call } from '../registry/call.ts'
import type { Machinery } from '../registry/machinery.ts'
import { remove } from '../registry/remove.ts'
import { replace } from '../registry/update.ts'
import type { Change } from '../store/change.ts'
import type { Stored } from '../store/stored.ts'
import { controllerCall } from './controller-call.ts'

/** An object that has owners, or whose deletion waits for its dependents. */
interface Tracked {
  readonly type: ApiType
  readonly stored: Stored
}

const callOn = ({ type, stored }: Tracked): Call => controllerCall('generic-garbage-collector', type, stored)

/** Deletes objects whose owners are gone, and completes foreground and orphan deletions. */
export class GarbageCollector {
  readonly #machinery: Machinery
  readonly #liveUids = new Set<string>()
  readonly #dependents = new Map<string, Set<string>>()
  readonly #tracked = new Map<string, Tracked>()

  constructor(machinery: Machinery) {
    this.#machinery = machinery
  }

  /** Call this after every change of every resource. */
  changed(type: ApiType, { type: eventType, current, previous }: Change): void {
    const { uid = '', ownerReferences, deletionTimestamp, finalizers } = current.object.metadata
    for (const owner of previous?.object.metadata.ownerReferences ?? [])
      this.#dependents.get(owner.uid)?.delete(uid)
    if (eventType === 'DELETED') {
      this.#liveUids.delete(uid)
      this.#tracked.delete(uid)
      for (const dependent of this.#dependents.get(uid) ?? [])
        this.#schedule(() => this.#deleteIfOwnerless(dependent))
      this.#dependents.delete(uid)
    } else {
      this.#liveUids.add(uid)
      if (ownerReferences !== undefined) {
        this.#tracked.set(uid, { type, stored: current })
        for (const owner of ownerReferences) {
          const set = this.#dependents.get(owner.uid) ?? new Set()
          this.#dependents.set(owner.uid, set.add(uid))
        }
        if (!this.#hasOwner(ownerReferences)) this.#schedule(() => this.#deleteIfOwnerless(uid))
      }
      if (
        deletionTimestamp !== undefined &&
        finalizers?.some(finalizer => finalizer === 'orphan' || finalizer === 'foregroundDeletion')
      ) {
        this.#tracked.set(uid, { type, stored: current })
        this.#schedule(() => this.#finishDeletion(uid))
      }
    }
    // This may have been the last dependent that a foreground deletion waits for.
    if (eventType === 'DELETED')
      for (const owner of ownerReferences ?? [])
        if (this.#tracked.has(owner.uid)) this.#schedule(() => this.#finishDeletion(owner.uid))
  }

  #schedule(run: () => Promise<void>): void {
    setImmediate(() => {
      run().catch((error: unknown) => {
        // A conflict or a webhook prevented the write; the next change retries it.
        if (!(error instanceof Refusal)) throw error
      })
    })
  }

  #hasOwner(owners: readonly OwnerReference[]): boolean {
    return owners.length === 0 || owners.some(owner => this.#liveUids.has(owner.uid))
  }

  async #deleteIfOwnerless(uid: string): Promise<void> {
    const found = this.#tracked.get(uid)
    if (found === undefined || this.#hasOwner(found.stored.object.metadata.ownerReferences ?? [])) return
    await remove(this.#machinery, callOn(found), {
      propagationPolicy: 'Background',
      preconditions: { uid },
    })
  }

  async #finishDeletion(uid: string): Promise<void> {
    const found = this.#tracked.get(uid)
    const { metadata } = found?.stored.object ?? {}
    if (found === undefined || metadata?.deletionTimestamp === undefined) return
    const dependents = [...(this.#dependents.get(uid) ?? [])]
    if (metadata.finalizers?.includes('orphan')) {
      for (const dependentUid of dependents) await this.#removeOwner(dependentUid, uid)
      return this.#removeFinalizer(found, 'orphan')
    }
    if (!metadata.finalizers?.includes('foregroundDeletion')) return
    const blocking = dependents.filter(dependentUid =>
      this.#tracked
        .get(dependentUid)
        ?.stored.object.metadata.ownerReferences?.some(
          owner => owner.uid === uid && owner.blockOwnerDeletion === true,
        ),
    )
    for (const dependentUid of dependents) {
      const dependent = this.#tracked.get(dependentUid)
      if (dependent !== undefined && dependent.stored.object.metadata.deletionTimestamp === undefined)
        await remove(this.#machinery, callOn(dependent), { propagationPolicy: 'Background' })
    }
    if (blocking.every(dependentUid => !this.#tracked.has(dependentUid)))
      return this.#removeFinalizer(found, 'foregroundDeletion')
  }

  /** Removes an owner reference from a dependent. */
  async #removeOwner(uid: string, owner: string): Promise<void> {
    const found = this.#tracked.get(uid)
    if (found === undefined) return
    const object = clone(found.stored.object)
    object.metadata.ownerReferences = (object.metadata.ownerReferences ?? []).filter(
      reference => reference.uid !== owner,
    )
    if (object.metadata.ownerReferences.length === 0) delete object.metadata.ownerReferences
    await replace(this.#machinery, callOn(found), object, found.stored)
  }

  async #removeFinalizer(found: Tracked, finalizer: string): Promise<void> {
    const object = clone(found.stored.object)
    object.metadata.finalizers = (object.metadata.finalizers ?? []).filter(name => name !== finalizer)
    await replace(this.#machinery, callOn(found), object, found.stored)
  }
}
