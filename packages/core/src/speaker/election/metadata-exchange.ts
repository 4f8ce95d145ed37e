import type { ClassOptions, Config, L2Ad, LabelMap } from '@carillon/model'
import {
  decodeNodeMetadata,
  encodeNodeMetadata,
  matchesAny,
  type NodeConditions,
  type NodeMetadata,
  type PlanInputs,
} from '@carillon/model'
import { dutyOf, protocolVersions, sameInability, type VipSpecs } from '@carillon/model/unstable'
import type { Clock, Logger, Membership } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { SourceList } from '../../source/source.ts'
import { encodeMessage, SpeakerMessages } from '../../speaker-messages.ts'
import { compactRanges, expandRanges } from '../inputs/eligibility/compact-ranges.ts'
import type { Peers } from '../inputs/peers.ts'
import type { Vips } from '../inputs/vip-inputs.ts'
import { prefixSkewMs, skewMs } from '../timeouts.ts'
import { ConfigSkew } from './config-skew.ts'
import type { ElectionConfigMessage } from './election-config-message.ts'
import { ElectionConfigs } from './election-configs.ts'
import type { ElectionContext } from './group-election.ts'
import { isNewer } from './newest-list.ts'

export interface MetadataExchangeOptions {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly membership: Membership | undefined
  readonly peers: Peers
  /** See `NodeMetadata.run`. */
  readonly run?: string
  readonly standalone: boolean
  readonly list?: SourceList | undefined
  readonly classes: ClassOptions
  /** Feature flags of this speaker, published as the `NodeMetadata` fields of the same names. */
  readonly spread: boolean
  readonly sticky: boolean
  readonly standsBy: boolean
  readonly direct: boolean
  /** Called when the result of `update` may have changed. */
  readonly changed: () => void
}

/** The planner inputs that are derived from the peers' metadata. */
export type ElectionInputs = Pick<PlanInputs, 'inabilities' | 'apart' | 'rivals' | 'simple' | 'rules'>

/** Maximum time that a starting speaker waits for the election configs of its peers. */
const configTimeoutMs = 1000

/**
 * Publishes this node's conditions as gossip metadata, and turns the peers' metadata into planner inputs.
 *
 * There is no coordinator: every speaker runs the election locally, so all speakers must feed it the same
 * inputs. Two rules ensure that. The election uses the lowest protocol version among the alive members. And
 * this node uses its own conditions as its peers decode them, after truncation to the metadata size limit.
 *
 * MetalLB speakers publish no metadata and elect among all alive members. Alongside them (compatibility
 * mode), leaving the gossip cluster is the only way for this node to avoid addresses that it cannot announce.
 */
export class MetadataExchange {
  readonly #options: MetadataExchangeOptions
  readonly #configs: ElectionConfigs
  readonly #skew: ConfigSkew
  #hasDynamicPrefix = false
  #conditions: ReadonlyMap<string, NodeConditions> = new Map()
  /** The last published metadata: its input, its encoding, and the possibly truncated value that peers decode. */
  #published:
    | { readonly from: NodeConditions; readonly meta: Uint8Array; readonly metadata: NodeMetadata }
    | undefined
  #wake: (() => void) | undefined
  /** False until this node has joined. Until then it must assume that there are MetalLB peers. */
  #membersKnown = false
  #waiting = false

  constructor(options: MetadataExchangeOptions) {
    this.#options = options
    const { node, clock, log, membership, standalone, classes } = options
    const changed = (): void => {
      this.#wake?.()
      options.changed()
    }
    const send = (member: string, message: ElectionConfigMessage): void =>
      void membership?.send?.(member, encodeMessage(message))
    this.#configs = new ElectionConfigs({ node, clock, log, standalone, classes, send, changed })
    const fetch = (peer: string, digest: string): boolean => this.#configs.find(peer, digest) !== undefined
    this.#skew = new ConfigSkew(clock, changed, fetch, () => this.#toleratedSkewMs)
    if (membership) SpeakerMessages.of(membership).on('view', message => this.#configs.receive(message))
  }

  get #toleratedSkewMs(): number {
    const { standalone, list, membership } = this.#options
    // Manifests are edited host by host. Only their dynamic prefixes change on all hosts together.
    if (standalone && !list) return this.#hasDynamicPrefix ? prefixSkewMs : 0
    // Until a failure is detected, this node may be cut off without knowing, and have missed a peer's change.
    return Math.max(skewMs, membership?.takeoverMs ?? 0)
  }

  #metadataWithoutSkew(): ReadonlyMap<string, NodeMetadata> {
    const published = this.#options.peers.metadataByNode()
    if (!this.#published || this.#toleratedSkewMs === 0) return published
    return this.#skew.hide(this.#published.metadata, published)
  }

  /** Publishes this node's conditions, the hash of its election config, and whether it is in hold-down. */
  publish(
    { electionConfig: config, ownConfig, labels }: Vips,
    conditions: NodeConditions,
    inHoldDown = false,
  ): void {
    const { membership, peers, spread, sticky, standsBy, direct } = this.#options
    this.#configs.setOwn(config)
    this.#hasDynamicPrefix = ownConfig.pools.some(({ prefixOf }) => prefixOf !== undefined)
    const { from, metadata: before } = this.#published ?? {}
    if (
      from !== conditions ||
      before?.knows !== config.digest ||
      Boolean(before.held) !== inHoldDown ||
      this.#isRevisionDue(before)
    ) {
      const { compacted, details } = compactRanges(conditions)
      if (details) this.#configs.offer(details)
      const meta = encodeNodeMetadata({
        ...compacted,
        knows: config.digest,
        revision: this.#options.list?.revision,
        run: this.#options.run,
        ...(details && { details: details.digest }),
        ...(spread && { spread }),
        ...(sticky && { sticky }),
        ...(standsBy && { standsBy }),
        ...(direct && { direct }),
        // Older speakers ignore `held`, so `last` (lowest priority) is set too.
        ...(inHoldDown && { held: inHoldDown, last: inHoldDown }),
      })
      const metadata = decodeNodeMetadata(meta)
      this.#published = metadata && { from: conditions, meta, metadata }
    }
    if (this.#published) membership?.publish?.(this.#published.meta)
    const mayHaveMetalLbPeers = !this.#membersKnown || peers.isCompatibilityMode
    membership?.takePart?.(!(mayHaveMetalLbPeers && risksWrongElection(ownConfig, labels, conditions)))
  }

  /** Each status write raises the revision, so it is published without a new config only if it decides which list is newer. */
  #isRevisionDue({ knows, revision }: NodeMetadata): boolean {
    const { list, peers } = this.#options
    if (list?.revision === revision) return false
    return (
      isNewer(revision, list?.revision) ||
      [...peers.metadataByNode().values()].some(
        peer => peer.knows !== knows && isNewer(peer.revision, revision),
      )
    )
  }

  /** Removes the addresses that a newer address list has deleted or changed. Call it after `update`. */
  withoutOutdated(specs: VipSpecs): VipSpecs {
    return this.#configs.current(specs)
  }

  /** The revision that outdates addresses of this node, if any does. */
  get newestRevision(): string | undefined {
    return this.#configs.newestRevision
  }

  /**
   * Computes the planner inputs from the current metadata of all members.
   *
   * @param own the conditions of this node
   */
  update(own: NodeConditions, context: Omit<ElectionContext, 'inabilities' | 'rules'>): ElectionInputs {
    const { node, peers } = this.#options
    const metadataByNode = this.#metadataWithoutSkew()
    const { isCompatibilityMode, protocolVersion } = peers
    const conditionsByNode = new Map<string, NodeConditions>()
    // A node in hold-down sets `last` only for older speakers. This election ranks it by `held` instead.
    if (!isCompatibilityMode)
      for (const [name, metadata] of metadataByNode)
        conditionsByNode.set(
          name,
          this.#withExactRanges(
            name,
            metadata.held ? withoutLowestPriority(metadata) : metadata,
            protocolVersion,
          ),
        )
    const inHoldDown = context.held?.has(node)
    conditionsByNode.set(
      node,
      this.#asPublished(inHoldDown ? withoutLowestPriority(own) : own, protocolVersion),
    )
    const before = this.#conditions
    const same =
      before.size === conditionsByNode.size &&
      [...conditionsByNode].every(([name, conditions]) => sameInability(before.get(name), conditions))
    if (!same) this.#conditions = conditionsByNode
    if (isCompatibilityMode) {
      this.#waiting = false
      return { inabilities: this.#conditions, simple: isCompatibilityMode, rules: protocolVersions.metalLb }
    }
    const divergence = this.#configs.update(
      metadataByNode,
      {
        ...context,
        inabilities: this.#conditions,
        rules: protocolVersion,
      },
      this.#options.list?.revision,
    )
    this.#waiting = divergence.waiting
    const { divergentNodes, rivals } = divergence
    return {
      inabilities: this.#conditions,
      apart: divergentNodes,
      rivals,
      simple: isCompatibilityMode,
      rules: protocolVersion,
    }
  }

  /** Replaces compacted ranges with the exact ranges, once they have been fetched from the member. */
  #withExactRanges(
    name: string,
    conditions: NodeConditions & Pick<NodeMetadata, 'details'>,
    protocolVersion: number,
  ): NodeConditions {
    const { details } = conditions
    const exact =
      protocolVersion < protocolVersions.healthDetails || details === undefined
        ? undefined
        : this.#configs.find(name, details)
    return exact ? expandRanges(conditions, exact) : conditions
  }

  /** This node's conditions as its peers see them, so that all nodes elect from the same input. */
  #asPublished(own: NodeConditions, protocolVersion: number): NodeConditions {
    if (!this.#published) return own
    const { last: _, ...published } = this.#withExactRanges(
      this.#options.node,
      this.#published.metadata,
      protocolVersion,
    )
    // A strict check holds even if the peers cannot learn of it.
    const { strict, last, unable } = own
    const hasAllStrict = [...(strict ?? [])].every(range => published.strict?.has(range))
    return { ...(hasAllStrict ? published : withoutLowestPriority(own)), unable, ...(last && { last }) }
  }

  /**
   * Resolves when the election configs of all peers are known, or after `configTimeoutMs`.
   *
   * @param replan must call `update`
   */
  async waitForConfigs(replan: () => void): Promise<void> {
    this.#membersKnown = true
    const { clock } = this.#options
    const until = clock.now() + configTimeoutMs
    for (replan(); this.#waiting && clock.now() < until; replan()) {
      const wait = sleep(clock, Math.ceil(until - clock.now()))
      this.#wake = wait.wake
      await wait
    }
    this.#wake = undefined
  }

  [Symbol.dispose](): void {
    this.#configs[Symbol.dispose]()
    this.#skew[Symbol.dispose]()
    this.#wake?.()
  }
}

function withoutLowestPriority(conditions: NodeConditions): NodeConditions {
  const { last: _, ...rest } = conditions
  return rest
}

/**
 * Whether a MetalLB speaker, which ignores node conditions, could elect this node for an address that the
 * node cannot announce or has the lowest priority for.
 */
function risksWrongElection({ pools }: Config, labels: LabelMap, conditions: NodeConditions): boolean {
  if (conditions.last || conditions.lost) return true
  const { unable, without } = conditions
  return pools.some(({ l2Advertisements, ranges }) => {
    const ads = l2Advertisements.filter(({ nodeSelectors }) => matchesAny(nodeSelectors, labels))
    return ranges.some(({ family }) => {
      const role = dutyOf(family)
      const isUnusable = ({ interfaces }: L2Ad): boolean =>
        interfaces.length > 0 && interfaces.every(name => without[role]?.has(name))
      return ads.length > 0 && (unable[role] !== undefined || ads.every(isUnusable))
    })
  })
}
