import { isHarm } from './judge/finding.ts'
import type { Run } from './play.ts'
import { nodeNames } from './scenario.ts'
import { fails, initialWorld } from './world.ts'

/** One bug often harms dozens of VIPs in the same way. */
const maxVips = 3

function lineAt(ms: number, text: string): string {
  return `${(ms / 1000).toFixed(3).padStart(8)} ${text}`
}

function* linesOf({ history, findings }: Run, address: string): Generator<string> {
  const world = initialWorld(history.scenario)
  const entry = world.entries.get(address)
  const failing = nodeNames.filter(node => fails(world, entry?.check, node))
  if (entry) yield lineAt(0, `ENTRY ${JSON.stringify(entry)}, failing on [${failing}]`)

  let cached: string | undefined
  for (const { at, node, kind } of history.observations.get(address) ?? []) {
    // Repeated announcements would hide the other events.
    if (kind === 'announces' && node === cached) continue
    if (kind === 'announces' || kind === 'replies') cached = node
    yield lineAt(at, `  ${address}: ${node} ${kind}`)
  }

  for (const { at, rule, message, allowance } of findings.filter(finding => finding.address === address)) {
    const verdict = allowance ? `ALLOWED (${allowance})` : 'HARM'
    yield lineAt(at, `${verdict} ${rule}: ${address} ${message}`)
  }
}

/** The steps and logs of a run, with the events of one VIP, or else of the first VIPs that it has harmed. */
export function timelineOf(run: Run, vip: string | undefined): readonly string[] {
  const harmed = new Set(run.findings.filter(isHarm).map(({ address }) => address))
  const addresses = vip === undefined ? [...harmed].slice(0, maxVips) : [vip]
  const lines = [...run.lines, ...addresses.flatMap(address => [...linesOf(run, address)])]
  return lines.sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b))
}
