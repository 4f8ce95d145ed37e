import { type Action, type Entry, isListAction, nodeNames, type Step } from '../scenario.ts'
import { apply, fails, isPossible, listOf, type World } from '../world.ts'
import type { Dice } from './dice.ts'
import { type EntryGenerator, zoneNames } from './entries.ts'

const minSteps = 7

interface Context {
  readonly dice: Dice
  readonly entries: EntryGenerator
  readonly world: World
  /** A random running node. */
  readonly node: string
  /** A random entry of the list. */
  readonly entry: Entry
}

/** One piece of routine work. Returns no step if the world offers no occasion for it. */
type Task = (context: Context) => readonly Step[]

const flipCheck: Task = ({ world, node, entry: { check } }) => {
  if (check === undefined) return []
  return [{ kind: fails(world, check, node) ? 'recover' : 'fail', node, check }]
}

const moveBackend: Task = ({ dice, world, node, entry: { check } }) => {
  const source = [...world.running].find(name => !fails(world, check, name))
  if (check === undefined || source === undefined || !fails(world, check, node)) return []
  return [
    { kind: 'fail', node: source, check },
    { kind: 'recover', node, check, afterMs: dice.pick([0, 0, 1500]) },
  ]
}

const relabel: Task = ({ dice, world, node, entry }) => {
  if (entry.zone === undefined) return []
  return [{ kind: 'label', node, zone: dice.pick(zoneNames.filter(zone => zone !== world.zones[node])) }]
}

const toggleDrain: Task = ({ world, node }) => {
  const drained = [...world.drained].find(name => world.running.has(name))
  return [drained ? { kind: 'undrain', node: drained } : { kind: 'drain', node }]
}

const restart: Task = context => {
  const { dice, node } = context
  const meanwhile = dice.chance(0.3) ? dice.pick([...listTasks, flipCheck])(context) : []
  return [
    { kind: 'stop', node },
    ...meanwhile.map(step => ({ ...step, afterMs: dice.below(1000) })),
    { kind: 'start', node, afterMs: dice.pick([500, 2000, 4000]) },
  ]
}

const join: Task = ({ world }) => {
  const node = nodeNames.find(name => !world.running.has(name))
  return node ? [{ kind: 'start', node }] : []
}

const edit: Task = ({ entries, entry }) => [{ kind: 'edit', entry: entries.edit(entry) }]

const listTasks: readonly Task[] = [
  edit,
  ({ entries }) => [{ kind: 'add', entry: entries.create() }],
  ({ entries, entry }) => [{ kind: 'rename', entry: { ...entry, key: entries.newKey() } }],
  ({ entries, entry }) => [{ kind: 'replace', entry: entries.create(entry.addresses) }],
  ({ world, entry }) => (listOf(world).length > 1 ? [{ kind: 'remove', addresses: entry.addresses }] : []),
]

/** A task that is listed twice is twice as likely. */
const tasks: readonly Task[] = [
  ...[...listTasks, edit, relabel, relabel],
  ...[flipCheck, flipCheck, moveBackend, moveBackend],
  ...[toggleDrain, restart, join],
]

function lagOf(dice: Dice, action: Action): Step['lagMs'] {
  if (!isListAction(action) && action.kind !== 'label') return undefined
  const maxMs = dice.pick([0, 100, 1000])
  if (maxMs === 0) return undefined
  return Object.fromEntries(nodeNames.map(node => [node, dice.below(maxMs)]))
}

/** A check that fails twice on a node is flapping, which is a fault: the speaker then delays its recovery. */
function failsAgain(earlier: readonly Step[], step: Step): boolean {
  if (step.kind !== 'fail') return false
  return earlier.some(
    other => other.kind === 'fail' && other.node === step.node && other.check === step.check,
  )
}

export function generateSteps(dice: Dice, entries: EntryGenerator, initial: World): readonly Step[] {
  const overlapRate = dice.pick([0, 0.3, 0.7])
  const steps: Step[] = []
  let entry = dice.pick(listOf(initial))

  while (steps.length < minSteps) {
    const world = steps.reduce(apply, initial)
    // In a long list, independent choices would rarely produce two steps for one VIP.
    const previous = world.entries.get(entry.addresses[0] ?? '')
    entry = previous && dice.chance(0.3) ? previous : dice.pick(listOf(world))

    const task = dice.pick(tasks)({ dice, entries, world, entry, node: dice.pick([...world.running]) })
    if (!task[0] || !isPossible(world, task[0])) continue
    if (task.some(step => failsAgain(steps, step))) continue

    const afterMs = dice.chance(overlapRate) ? dice.below(2500) : undefined
    for (const step of task)
      steps.push({ ...step, afterMs: step.afterMs ?? afterMs, lagMs: lagOf(dice, step) })
  }
  return steps
}
