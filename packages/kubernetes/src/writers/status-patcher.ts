import type { CallOptions, Client, ObjectName } from '../client/client.ts'
import { isMissingPermission, isRefusedObject } from '../client/failure.ts'
import type { KubeObject } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'
import { mergePatch } from './merge-patch.ts'

/**
 * Changes the status of objects by merge patch. Where RBAC allows only `update`, as MetalLB's rules do, it
 * reads the object and replaces its status instead.
 */
export class StatusPatcher {
  readonly #client: Client
  readonly #type: ResourceType
  #useUpdate = false

  constructor(client: Client, type: ResourceType) {
    this.#client = client
    this.#type = type
  }

  /** Returns the patched object. A resource version in the patch is a precondition. */
  async patch(name: ObjectName, patch: KubeObject, options: CallOptions): Promise<KubeObject> {
    if (this.#useUpdate) return this.#update(name, patch, options)
    try {
      return await this.#client.patch(this.#type, { ...name, subresource: 'status' }, patch, options)
    } catch (error) {
      if (!isMissingPermission(error)) throw error
      return this.#fallBack(error, name, patch, options)
    }
  }

  /** Tries `update`. If that is also forbidden, the error names `patch`, which is the better permission to grant. */
  async #fallBack(
    refused: Error,
    name: ObjectName,
    patch: KubeObject,
    options: CallOptions,
  ): Promise<KubeObject> {
    try {
      const updated = await this.#update(name, patch, options)
      this.#useUpdate = true
      return updated
    } catch (error) {
      if (isMissingPermission(error)) throw refused
      // Admission comes after authorization, so the account may update.
      if (isRefusedObject(error)) this.#useUpdate = true
      throw error
    }
  }

  async #update(name: ObjectName, patch: KubeObject, options: CallOptions): Promise<KubeObject> {
    const present = await this.#client.get(this.#type, name, options)
    const next = mergePatch(present, patch) as KubeObject
    return this.#client.update(this.#type, { ...name, subresource: 'status' }, next, options)
  }
}
