import { type Action, addressesOf, dmz, type Entry, type ListAction, type Scenario } from './scenario.ts'

/** The true state of the cluster's inputs, which the speakers learn with a delay. */
export interface World {
  /** By address. */
  readonly entries: ReadonlyMap<string, Entry>
  readonly running: ReadonlySet<string>
  readonly drained: ReadonlySet<string>
  readonly heldDown: ReadonlySet<string>
  readonly zones: Readonly<Record<string, string>>
  /** As `check@node`. */
  readonly failing: ReadonlySet<string>
}

/** An action, or the expiry of a timer that an action has started. */
export type Transition = Action | { readonly kind: 'endHoldDown'; readonly node: string }

/** How well a node can serve a VIP. Higher is better. */
export const fitness = { ineligible: 0, unhealthy: 1, healthy: 2 } as const

export function initialWorld({ entries, nodes, zones = {}, failing }: Scenario): World {
  return {
    entries: new Map(entries.flatMap(entry => entry.addresses.map(address => [address, entry]))),
    running: new Set(nodes),
    drained: new Set(),
    heldDown: new Set(),
    zones,
    failing: new Set(failing),
  }
}

export function listOf(world: World): readonly Entry[] {
  return [...new Set(world.entries.values())]
}

export function fails(world: World, check: string | undefined, node: string): boolean {
  return check !== undefined && world.failing.has(`${check}@${node}`)
}

/** Follows the documentation of `VirtualAddress`. It does not order nodes of equal fitness, so it predicts no owner. */
export function fitnessOf(world: World, address: string, node: string): number {
  const layer2 = world.entries.get(address)?.layer2
  const needsDmz = layer2 !== false && layer2?.interfaces?.every(name => name === dmz.link)
  if (needsDmz && node !== dmz.node) return fitness.ineligible
  return hostFitnessOf(world, address, node)
}

/** How well a node can serve a VIP as the router's next hop, for which it needs no particular interface. */
export function routedFitnessOf(world: World, address: string, node: string): number {
  if (world.entries.get(address)?.bgp === false) return fitness.ineligible
  return hostFitnessOf(world, address, node)
}

function hostFitnessOf(world: World, address: string, node: string): number {
  const entry = world.entries.get(address)
  if (!entry || !world.running.has(node) || world.drained.has(node)) return fitness.ineligible
  if (entry.nodes && !entry.nodes.includes(node)) return fitness.ineligible
  if (entry.zone && entry.zone !== world.zones[node]) return fitness.ineligible

  if (!fails(world, entry.check, node)) return fitness.healthy
  return entry.strictHealthCheck ? fitness.ineligible : fitness.unhealthy
}

function including(set: ReadonlySet<string>, item: string): ReadonlySet<string> {
  return new Set(set).add(item)
}

function excluding(set: ReadonlySet<string>, item: string): ReadonlySet<string> {
  return new Set([...set].filter(other => other !== item))
}

function editList(world: World, action: ListAction): World {
  const entries = new Map(world.entries)
  for (const address of addressesOf(action)) {
    if (action.kind === 'remove') entries.delete(address)
    else entries.set(address, action.entry)
  }
  return { ...world, entries }
}

/** Returns the world after a transition. */
export function apply(world: World, action: Transition): World {
  switch (action.kind) {
    case 'fail':
      return { ...world, failing: including(world.failing, `${action.check}@${action.node}`) }
    case 'recover':
      return { ...world, failing: excluding(world.failing, `${action.check}@${action.node}`) }
    case 'label':
      return { ...world, zones: { ...world.zones, [action.node]: action.zone } }
    case 'drain':
      return { ...world, drained: including(world.drained, action.node) }
    case 'undrain':
      return { ...world, drained: excluding(world.drained, action.node) }
    case 'stop':
      return { ...world, running: excluding(world.running, action.node) }
    case 'start':
      return {
        ...world,
        running: including(world.running, action.node),
        drained: excluding(world.drained, action.node),
        heldDown: including(world.heldDown, action.node),
      }
    case 'endHoldDown':
      return { ...world, heldDown: excluding(world.heldDown, action.node) }
    default:
      return editList(world, action)
  }
}

/** Whether the action is routine work in this world. Stopping the last node is not. */
export function isPossible(world: World, action: Action): boolean {
  switch (action.kind) {
    case 'start':
      return !world.running.has(action.node)
    case 'stop':
      return world.running.has(action.node) && world.running.size > 1
    case 'drain':
    case 'undrain':
      return world.running.has(action.node)
    default:
      return true
  }
}
