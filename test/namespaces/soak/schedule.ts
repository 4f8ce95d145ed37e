import { seededRandom } from '@carillon/core/testing'
import {
  apiFaults,
  type Fault,
  type NodeFault,
  nodeFaults,
  type Round,
  type SourceName,
  sharedFaults,
} from './fault.ts'

/**
 * Generates the rounds of a soak run, deterministically from the seed. Every kind of fault occurs once before
 * any kind repeats. A third of the node faults are combined with a fault on another node. Two thirds of the
 * API server and controller faults are combined with a node fault, at least half of which are kills.
 *
 * @param longLived the node that is never killed or stopped, so that its memory can be tracked over the whole
 * run
 */
export function* schedule(
  seed: number,
  source: SourceName,
  nodes: readonly string[],
  longLived: string,
): Generator<Round, never> {
  const random = seededRandom(seed)
  const below = (n: number): number => Math.floor(random() * n)
  const pick = <T>(of: readonly T[]): T => of[below(of.length)] as T
  const duration = (): number => 800 + below(3200)
  const onNode = (kind: NodeFault, spared: readonly string[]): Fault => {
    const exempt = kind === 'kill' || kind === 'stop' ? [longLived] : []
    const node = pick(nodes.filter(one => !spared.includes(one) && !exempt.includes(one)))
    return { kind, node, ms: duration() }
  }
  const shared = sharedFaults[source]
  const kinds = [...nodeFaults, ...shared]
  const waiting: (typeof kinds)[number][] = []
  for (;;) {
    if (waiting.length === 0) waiting.push(...kinds)
    const [kind] = waiting.splice(below(waiting.length), 1)
    const onAll = shared.find(one => one === kind)
    const first: Fault = onAll
      ? { kind: onAll, choice: below(6), ms: duration() }
      : onNode(kind as NodeFault, [])
    if ('node' in first) yield random() < 1 / 3 ? [first, onNode(pick(nodeFaults), [first.node])] : [first]
    else if (apiFaults.some(one => one === kind) && random() < 2 / 3)
      yield [first, onNode(random() < 1 / 2 ? 'kill' : pick(nodeFaults), [])]
    else yield [first]
  }
}
