import { measureLoad } from './support/address-load.ts'
import { FailoverLab, type Fault } from './support/failover-lab.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'
import { carillon, embedded, type SpeakerKind } from './support/speakers.ts'
import { summary } from './support/statistics.ts'

const faults = { cut: 'link cut', killed: 'kill -9', stopped: 'SIGTERM' } satisfies Partial<
  Record<Fault, string>
>
type Measured = keyof typeof faults
const blockMs = 200

/**
 * Compares the failover time of `createSpeaker` with that of `carillon run`: the outage that a client, probing every 5 ms, sees
 * when the owner of an IPv4 VIP fails, with three nodes. Also measures the cost of 10,000 addresses.
 * `CARILLON_BENCH_RUNS` sets the runs per fault (5).
 */
export async function run(): Promise<BenchResult[]> {
  const [ours, program] = [await measure(embedded()), await measure(carillon('fast'))]
  const failovers = (Object.keys(faults) as Measured[]).map(fault => ({
    name: faults[fault],
    product: 'createSpeaker',
    ...summary(ours[fault]),
    unit: 'ms',
    peer: { name: 'carillon run', ...summary(program[fault]) },
  }))
  const blocked = {
    name: `link cut, the program blocks for ${blockMs} ms at a time`,
    product: 'createSpeaker',
    ...summary((await measure(embedded(blockMs), ['cut'])).cut),
    unit: 'ms',
  }
  return [...failovers, blocked, ...(await measureLoad())]
}

async function measure(
  kind: SpeakerKind,
  selected = Object.keys(faults) as Measured[],
): Promise<Record<Measured, number[]>> {
  const outages: Record<Measured, number[]> = { cut: [], killed: [], stopped: [] }
  await using lab = await FailoverLab.build(kind, 3, [4])
  for (let i = 0; i < count('CARILLON_BENCH_RUNS', 5); i++)
    for (const fault of selected)
      for (const { gapMs } of (await lab.run(fault)).values()) outages[fault].push(gapMs)
  return outages
}
