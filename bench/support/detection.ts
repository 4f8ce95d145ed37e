import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { monotonic } from './probe-client.ts'
import { exited, Segment } from './segment.ts'

/** Milliseconds from a fault until the first and the last surviving agent detect it. */
export interface Detection {
  readonly firstMs: number
  readonly lastMs: number
}

/** Measures how long serf agents (memberlist, LAN profile) take to detect a disconnected or killed agent. */
export async function serfDetection(
  fault: 'cut' | 'killed',
  count: number,
  runs: number,
): Promise<readonly Detection[]> {
  const found: Detection[] = []
  await using segment = await Segment.build('serf', count)
  const [victim] = segment.nodes
  if (!victim) return found
  for (let run = 0; run < runs; run++) {
    const joins = new Set<string>()
    const times = new Map<string, number>()
    const agents = segment.nodes.map(({ name, number, address }) => {
      const join = number === 1 ? [] : [`-retry-join=${victim.address}`, '-retry-interval=1s']
      const args = [`-node=${name}`, `-bind=${address}`, '-profile=lan', '-log-level=info', ...join]
      const agent = segment.spawn(name, ['serf', 'agent', ...args], true)
      if (agent.stdout)
        createInterface(agent.stdout).on('line', line => {
          const [, event, member] = /serf: (EventMember\w+): (\S+)/.exec(line) ?? []
          if (event === 'EventMemberJoin') joins.add(`${name} ${member}`)
          else if (event === 'EventMemberFailed' && member === victim.name && name !== victim.name)
            if (!times.has(name)) times.set(name, monotonic())
        })
      return agent
    })
    await wait(20_000, () => joins.size === count * count)
    if (joins.size < count * count) throw new Error('the serf agents did not find each other within 20 s')
    await pause(2000 + Math.random() * 1000)
    const at = monotonic()
    if (fault === 'cut') await segment.disconnect(victim.name)
    else agents[0]?.kill('SIGKILL')
    await wait(60_000, () => times.size === count - 1)
    const took = [...times.values()].map(time => time - at)
    if (took.length > 0) found.push({ firstMs: Math.min(...took), lastMs: Math.max(...took) })
    for (const agent of agents) agent.kill('SIGKILL')
    await Promise.all(agents.map(exited))
    await segment.reconnect(victim.name)
  }
  return found
}

async function wait(ms: number, reached: () => boolean): Promise<void> {
  for (const end = monotonic() + ms; !reached() && monotonic() < end;) await pause(10)
}
