import { randomBytes } from 'node:crypto'
import { CarillonError } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { OwnerReference } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'

/** Where the gossip secret is stored. */
export interface MemberlistSecretOptions {
  readonly client: Client
  readonly namespace: string
  readonly name: string
  /** Owner of the Secret, usually the controller's Deployment. */
  readonly owner?: OwnerReference
}

/**
 * Creates the Secret that the speakers derive their gossip key from, unless it exists: 256 random bits as 43
 * characters of base64, under the key `secretkey` as MetalLB's controller does. Returns whether it was
 * created.
 */
export async function ensureMemberlistSecret(options: MemberlistSecretOptions): Promise<boolean> {
  const { client, namespace, name, owner } = options
  try {
    await client.get(resourceTypes.secrets, { namespace, name })
    return false
  } catch (error) {
    if (!(error instanceof CarillonError) || error.code !== 'API_NOT_FOUND') throw error
  }
  // Twice the size of MetalLB's secret. Key rotation adds further lines, which requires a first line of at
  // least 32 characters.
  const secret = randomBytes(32).toString('base64').replace(/=+$/, '')
  try {
    await client.create(resourceTypes.secrets, {
      metadata: { namespace, name, ...(owner ? { ownerReferences: [owner] } : {}) },
      data: { secretkey: Buffer.from(secret).toString('base64') },
    })
    return true
  } catch (error) {
    // Another controller created the Secret first.
    if (error instanceof CarillonError && error.code === 'API_EXISTS') return false
    throw error
  }
}
