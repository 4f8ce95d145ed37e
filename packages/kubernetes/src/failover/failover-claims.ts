import type { KubeObject } from '../client/object.ts'
import { isFields } from '../fields.ts'

/** The nodes on which one controller may have marked Pods. */
export interface FailoverClaim {
  /** Identifies the controller's process. */
  readonly holder: string
  /** Increases with each write of the holder. */
  readonly serial: number
  /** Nodes that the holder has declared dead. */
  readonly down: readonly string[]
  /** Nodes that are no longer dead, but for which the holder has writes pending. */
  readonly recovering: readonly string[]
  /** Set by another controller, which removes the claim unless the holder writes it again. */
  readonly challenged: boolean
}

/** The content of the Pod failover Lease. */
export interface FailoverClaimRecord {
  readonly claims: readonly FailoverClaim[]
  /** Changes whenever a node leaves a claim. From then on, only the EndpointSlices show that node's marks. */
  readonly epoch: string
}

const annotation = 'carillon.io/pod-failover'

/** All nodes of a claim. */
export const nodesOf = ({ down, recovering }: FailoverClaim): readonly string[] => [...down, ...recovering]

const isNames = (value: unknown): boolean =>
  Array.isArray(value) && value.every(name => typeof name === 'string')

const isClaim = (value: unknown): value is FailoverClaim =>
  isFields(value) &&
  typeof value.holder === 'string' &&
  typeof value.serial === 'number' &&
  isNames(value.down) &&
  isNames(value.recovering)

/** Reads the record of a Lease. A missing or invalid record is empty, so the next write repairs it. */
export function readRecord(lease: KubeObject | undefined): FailoverClaimRecord {
  try {
    const { claims, epoch } = JSON.parse(lease?.metadata.annotations?.[annotation] ?? '')
    return { claims: claims.filter(isClaim), epoch: String(epoch) }
  } catch {
    return { claims: [], epoch: '' }
  }
}

/** Returns the Lease with these claims, and with `nextEpoch` if they release a node. */
export function withFailoverClaims(
  lease: KubeObject,
  claims: readonly FailoverClaim[],
  nextEpoch: string,
): KubeObject {
  const before = readRecord(lease)
  const isKept = (claim: FailoverClaim): boolean => {
    const after = claims.find(({ holder }) => holder === claim.holder)
    const kept = new Set(after ? nodesOf(after) : [])
    return nodesOf(claim).every(node => kept.has(node))
  }
  const record: FailoverClaimRecord = {
    claims,
    epoch: before.claims.every(isKept) ? before.epoch : nextEpoch,
  }
  const annotations = { ...lease.metadata.annotations, [annotation]: JSON.stringify(record) }
  return { ...lease, metadata: { ...lease.metadata, annotations } }
}
