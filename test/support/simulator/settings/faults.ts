import type { Dice } from '../dice.ts'
import { generateFaults } from '../generate.ts'
import { type Fault, type Scenario, segmentsOf } from '../scenario.ts'

/** A failure that is common in practice. It mostly hits node 1, which most seeds prefer as the owner. */
function commonFailure(dice: Dice, scenario: Scenario, at: number, ms: number): Fault {
  const kinds: Fault['kind'][] = ['crash', 'kill', 'pause', 'unplug', 'isolate']
  if (scenario.bgp) kinds.push('shutSession')
  if (scenario.provider) kinds.push('providerError', 'providerError')
  const kind = dice.pick(kinds)
  const node = dice.chance(0.7) ? 1 : dice.between(1, scenario.nodes)
  const isOfLink = (kind === 'unplug' || kind === 'isolate') && segmentsOf(scenario).length > 1
  return { kind, node, at, ms, ...(isOfLink && { segment: dice.pick(['lan', 'wan', 'wan']) }) }
}

/** A lasting failure, perhaps after a short one, whose traces the nodes still have. */
function commonFailures(dice: Dice, scenario: Scenario): readonly Fault[] {
  const earlier = commonFailure(dice, scenario, 0, dice.between(300, 2000))
  const lasting = commonFailure(dice, scenario, dice.between(2000, 5000), dice.between(6000, 22_000))
  return dice.chance(0.4) ? [earlier, lasting] : [lasting]
}

/** Work that is under way when the failure begins, or that is done during the failure. */
function routineWork(dice: Dice, { nodes }: Scenario): readonly Fault[] {
  const chances = [
    ['stop', 0.4],
    ['stop', 0.1],
    ['drain', 0.15],
    ['edit', 0.5],
    ['blockMainThread', 0.35],
  ] as const
  const numbers = Array.from({ length: nodes }, (_, i) => i + 1)
  return chances
    .filter(([, probability]) => dice.chance(probability))
    .map(([kind]) => {
      const isUnderWay = dice.chance(kind === 'stop' ? 0.2 : 0.7)
      return {
        kind,
        node: dice.pick(numbers),
        at: isUnderWay ? dice.between(0, 3000) : dice.between(2000, 8000),
        ms: isUnderWay ? dice.between(8000, 16_000) : dice.between(100, 3000),
        ...(kind === 'stop' && { isRestart: dice.chance(0.5) }),
        ...(kind === 'edit' && { isPartial: dice.chance(0.8) }),
      }
    })
}

/** Failures that overlap with routine work. */
export function faultsOf(dice: Dice, scenario: Scenario): readonly Fault[] {
  const work = routineWork(dice, scenario)
  // With a provider, the work alone takes as long as a failure.
  if (work.length > 0 && dice.chance(scenario.provider ? 0.4 : 0.05)) return work
  if (dice.chance(0.75)) return [...commonFailures(dice, scenario), ...work]

  const needsPeer = ({ kind }: Fault): boolean => ['cutPath', 'cutOneWay', 'partition'].includes(kind)
  const arbitrary = generateFaults(dice, scenario).filter(fault => scenario.nodes > 1 || !needsPeer(fault))
  return [...arbitrary.slice(0, 2), ...work]
}
