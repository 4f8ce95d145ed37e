import { type Entry, nodeNames, type Options, type Scenario } from '../scenario.ts'
import { initialWorld } from '../world.ts'
import { Dice } from './dice.ts'
import { EntryGenerator, zoneNames } from './entries.ts'
import { generateSteps } from './steps.ts'

const minVips = 4
const maxVips = 150

function generateOptions(dice: Dice): Options {
  const placement = dice.pick(['hash', 'hash', 'sticky', 'spread'])
  return {
    sticky: placement === 'sticky',
    spread: placement === 'spread',
    holdDownMs: dice.pick([0, 0, 0, 0, 3000, 8000]),
    revisions: dice.chance(0.4),
    newClosures: dice.chance(0.4),
    checkMs: dice.pick([0, 6, 200, 600]),
    bgp: dice.chance(0.15),
  }
}

/** The size is uniform on a logarithmic scale, because short lists are cheap and find most bugs. */
function generateList(dice: Dice, generator: EntryGenerator): readonly Entry[] {
  let remaining = Math.round(minVips * (maxVips / minVips) ** dice.fraction())
  const entries: Entry[] = []
  while (remaining > 0) {
    const entry = generator.create()
    remaining -= entry.addresses.length
    if (remaining >= 0) entries.push(entry)
  }
  return entries
}

/** The routine work of a seed. */
export function generate(seed: number): Scenario {
  const dice = new Dice(seed)
  const options = generateOptions(dice)
  const nodes = nodeNames.slice(0, dice.pick([2, 2, 3, 3, 3, 4, 5]))
  const zones = Object.fromEntries(nodeNames.map(node => [node, dice.pick(zoneNames)]))
  const generator = new EntryGenerator(dice, nodes, options.bgp === true)
  const entries = generateList(dice, generator)

  const failureRate = dice.pick([0, 0.2, 0.5, 0.5, 0.7])
  const failuresOf = (check: string): readonly string[] =>
    nodeNames.filter(() => dice.chance(failureRate)).map(node => `${check}@${node}`)
  const initialChecks = [...generator.checks]
  const failing = initialChecks.flatMap(failuresOf)

  const cluster: Scenario = { seed, ...options, nodes, zones, failing, entries, steps: [] }
  const steps = generateSteps(dice, generator, initialWorld(cluster))

  // The steps that flip a new check assume that it passes at first.
  const isFlipped = (check: string): boolean => steps.some(step => 'check' in step && step.check === check)
  const newChecks = [...generator.checks].slice(initialChecks.length).filter(check => !isFlipped(check))
  const scenario = { ...cluster, failing: [...failing, ...newChecks.flatMap(failuresOf)], steps }
  if (!options.bgp) return scenario
  return {
    ...scenario,
    ebgp: dice.chance(0.5),
    dualStack: dice.chance(0.7),
    gracefulRestart: dice.chance(0.3),
  }
}
