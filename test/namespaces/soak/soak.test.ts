import { env } from 'node:process'
import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import type { SourceName } from './fault.ts'
import { FileSource } from './file-source.ts'
import { KubeSource } from './kube-source.ts'
import { Soak, type SoakResult } from './soak.ts'
import { SoakLab } from './soak-lab.ts'

/** The defaults are for the part `random`. `npm run soak` sets all three. */
const seconds = Number(env.CARILLON_SOAK_SECONDS ?? 120)
const sources = (env.CARILLON_SOAK_SOURCE ?? 'files,kubernetes').split(',') as SourceName[]
const seed = Number(env.CARILLON_SEED ?? 1)

const print = (line: string): boolean => process.stdout.write(`${line}\n`)

function table({ settled }: SoakResult): readonly string[] {
  return [...settled].toSorted().map(([kind, times]) => {
    const worst = (of: 'struck' | 'over'): number => Math.max(...times.map(time => time[of]))
    return `  ${kind}: ${times.length} times, converged at most ${worst('struck')} ms after the fault, and ${worst('over')} ms after its end`
  })
}

describeLab('soak: five nodes with 1,000 IPs', ['bird', 'python3', 'prlimit', 'mount', 'faketime'], () => {
  it.each(sources)(
    'with the %s source, owners and routes converge after each random fault, and no process crashes or leaks memory',
    { timeout: (seconds + 300) * 1000 },
    async source => {
      print(`soak: ${seconds} s with seed ${seed} and the ${source} source`)
      await using lab = await SoakLab.build(async (lab, client, folder) =>
        source === 'files' ? new FileSource(lab) : KubeSource.start(lab, 'client', client, folder),
      )
      const result = await new Soak(lab, source, seed, print).run(seconds)
      const [first, last] = [result.memory.at(0), result.memory.at(-1)]
      const faults = [...result.faults].toSorted().map(([kind, times]) => `${times} ${kind}`)
      print(`soak: ${result.rounds} rounds, ${result.checks} checks; ${faults.join(', ')}`)
      const quarters = result.memory.slice(1, -1).join(', ')
      print(
        `soak: node-a used ${first} kB at the start, ${quarters} in the quarters of the run, and ${last} at the end`,
      )
      for (const line of table(result)) print(line)
      expect(result.rounds).toBeGreaterThan(0)
    },
  )
})
