import { dmz, type Entry, type Scenario, type Step } from './scenario.ts'
import { apply, initialWorld, isPossible, listOf } from './world.ts'

/** Returns scenarios that are simpler in one respect, with the largest reductions first. */
type Reduction = (scenario: Scenario) => Iterable<Scenario>

/** The list without all items, without each half, without each quarter, and so on. */
function* sublists<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let size = items.length; size >= 1; size = Math.floor(size / 2))
    for (let start = 0; start < items.length; start += size) yield items.toSpliced(start, size)
}

function* fewerSteps(scenario: Scenario): Generator<Scenario> {
  for (const steps of sublists(scenario.steps)) yield { ...scenario, steps }

  // The first step may only prepare the state that a later step needs.
  const [first, ...steps] = scenario.steps
  if (!first) return
  const world = apply(initialWorld(scenario), first)
  const { running, zones, failing } = world
  yield { ...scenario, nodes: [...running], zones, failing: [...failing], entries: listOf(world), steps }
}

function* fewerEntries(scenario: Scenario): Generator<Scenario> {
  for (const entries of sublists(scenario.entries)) yield { ...scenario, entries }
}

function* fewerNodes(scenario: Scenario): Generator<Scenario> {
  for (const nodes of sublists(scenario.nodes)) yield { ...scenario, nodes }
}

function* fewerFailures(scenario: Scenario): Generator<Scenario> {
  for (const failing of sublists(scenario.failing ?? [])) yield { ...scenario, failing }
}

function* fewerOptions(scenario: Scenario): Generator<Scenario> {
  const { seed: _, nodes, failing, entries, steps, ...options } = scenario
  for (const field of [
    'data',
    'bgp',
    'layer2',
    'zone',
    'nodes',
    'preferredNodes',
    'strictHealthCheck',
    'check',
  ]) {
    const simplify = (entry: Entry): Entry => ({ ...entry, [field]: undefined })
    const simplifyStep = (step: Step): Step =>
      'entry' in step ? { ...step, entry: simplify(step.entry) } : step
    yield { ...scenario, entries: entries.map(simplify), steps: steps.map(simplifyStep) }
  }
  for (const option of Object.keys(options)) yield { ...scenario, [option]: undefined }
}

function* simplerTiming(scenario: Scenario): Generator<Scenario> {
  for (const [i, step] of scenario.steps.entries())
    for (const field of ['afterMs', 'lagMs'])
      yield { ...scenario, steps: scenario.steps.with(i, { ...step, [field]: undefined }) }
}

const reductions: readonly Reduction[] = [
  fewerSteps,
  fewerEntries,
  fewerNodes,
  fewerOptions,
  simplerTiming,
  fewerFailures,
]

function isValid(scenario: Scenario): boolean {
  // The initial nodes are the gossip seeds, and a node that restarts needs one other than itself.
  if (scenario.nodes.length < 2) return false

  let world = initialWorld(scenario)
  for (const step of scenario.steps) {
    if (!isPossible(world, step)) return false
    world = apply(world, step)
  }

  const edited = scenario.steps.flatMap(step => ('entry' in step ? step.entry : []))
  return [...scenario.entries, ...edited].every(entry => isValidEntry(entry, scenario))
}

function isValidEntry(
  { addresses, layer2, bgp, check, strictHealthCheck }: Entry,
  scenario: Scenario,
): boolean {
  if (strictHealthCheck && check === undefined) return false
  if ((bgp || layer2 === false) && !scenario.bgp) return false
  // The client expects such a VIP on its second interface.
  return Boolean(layer2) || !addresses[0]?.startsWith(dmz.prefix)
}

type Predicate = (scenario: Scenario) => Promise<boolean>

async function exhaust(reduction: Reduction, scenario: Scenario, doesHarm: Predicate): Promise<Scenario> {
  for (const candidate of reduction(scenario)) {
    if (JSON.stringify(candidate) === JSON.stringify(scenario) || !isValid(candidate)) continue
    if (await doesHarm(candidate)) return exhaust(reduction, candidate, doesHarm)
  }
  return scenario
}

/** Removes steps, entries, nodes and options for as long as the scenario still does harm. */
export async function shrink(scenario: Scenario, doesHarm: Predicate): Promise<Scenario> {
  let smallest = scenario
  for (const reduction of reductions) smallest = await exhaust(reduction, smallest, doesHarm)
  return smallest === scenario ? scenario : shrink(smallest, doesHarm)
}
