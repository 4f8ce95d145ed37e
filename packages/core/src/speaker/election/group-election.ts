import type { ClassOptions } from '@carillon/model'
import {
  type Allocation,
  emptySnapshot,
  type Plan,
  type PlanInputs,
  Planner,
  type Snapshot,
  StatusAssignments,
} from '@carillon/model'
import type { Winner } from '@carillon/runtime'
import { type ElectionConfig, type ElectionConfigInputs, readElectionConfig } from './election-config.ts'

/** The election inputs that all nodes share, regardless of their election config. */
export interface ElectionContext
  extends Pick<PlanInputs, 'alive' | 'held' | 'inabilities' | 'incumbents' | 'spread' | 'rules'> {
  readonly snapshot: Snapshot
}

/** Replays the election of a group of peers whose election config differs from this node's. */
export class GroupElection {
  readonly #inputs: Required<ElectionConfigInputs>
  readonly #planner = new Planner()
  readonly #statusAssignments: StatusAssignments | undefined
  #plan: Plan | undefined
  /** Cache key of `#winners`, together with `#plan`. */
  #incumbents: ElectionContext['incumbents']
  #winners: ReadonlyMap<string, Winner> = new Map()

  /**
   * Throws if the election config is invalid.
   *
   * @param standalone whether Services come from the election config instead of Kubernetes
   */
  constructor(electionConfig: ElectionConfig, standalone: boolean, classes: ClassOptions) {
    this.#inputs = readElectionConfig(electionConfig)
    this.#statusAssignments = standalone ? undefined : new StatusAssignments(classes)
  }

  /** Empty unless standalone. */
  get services(): Snapshot['services'] {
    return this.#inputs.hosts.snapshot.services
  }

  /**
   * Returns the group's best candidate for each address. The map is reused while the inputs are unchanged.
   *
   * @param apart all nodes outside the group
   * @param services the part of `services` that is not outdated
   */
  winners(
    { snapshot, ...context }: ElectionContext,
    apart: ReadonlySet<string>,
    services: Snapshot['services'],
  ): ReadonlyMap<string, Winner> {
    const { config, ignoreExcludeLb, hosts } = this.#inputs
    const adopted = this.#statusAssignments?.update({ services: snapshot.services, config })
    const allocation: Allocation = adopted ?? { ...hosts.allocation, changed: [], pools: [] }
    const plan = this.#planner.update({
      ...context,
      snapshot: adopted ? snapshot : { ...emptySnapshot, ...hosts.snapshot, services },
      config: { ...config, peers: [], bfdProfiles: new Map() },
      allocation,
      apart,
      standalone: !adopted,
      ignoreExcludeLb,
    })
    if (plan !== this.#plan || this.#incumbents !== context.incumbents)
      this.#winners = this.#planner.winners()
    this.#plan = plan
    this.#incumbents = context.incumbents
    return this.#winners
  }
}
