import type { Members } from '../../support/chaos-events.ts'
import type { SimulatedWorkers, Worker } from './simulated-workers.ts'

/** Adapts the simulated workers to the `Members` interface that failure injection uses. */
export function membersOf(simulation: SimulatedWorkers, names: readonly string[]): Members {
  const { network, clock } = simulation
  const of = (name: string): Worker => [...simulation.workers].find(worker => worker.name === name) as Worker
  const split = (...part: readonly string[]): void => {
    network.heal()
    network.partition(part.map(name => of(name).host.name))
  }
  const pick = (): Worker =>
    [...simulation.workers][Math.floor(simulation.random() * simulation.workers.size)] as Worker
  return {
    names,
    present: () => [...simulation.workers].map(({ name }) => name),
    start: name => simulation.start(name),
    happen: async (what, member, other, ms) => {
      if (what === 'kill') simulation.kill(of(member))
      else if (what === 'leave') await simulation.leave(of(member))
      else if (what === 'freeze') of(member).freezer.freeze()
      else if (what === 'thaw') for (const { freezer } of simulation.workers) freezer.thaw()
      else if (what === 'alone') split(member)
      else if (what === 'split') split(member, other)
      else if (what === 'set clock') of(member).clock.setWall(ms)
      else network.heal()
      if (what === 'silence')
        for (const { host } of simulation.workers)
          network.path(of(member).host.name, host.name, { cut: true })
      for (const { name, host } of what === 'deafen' || what === 'bridge' ? simulation.workers : []) {
        if (name === member || (what === 'bridge' && name === other)) continue
        network.path(host.name, of(member).host.name, { cut: true })
        if (what === 'bridge') network.path(of(member).host.name, host.name, { cut: true })
      }
    },
    pass: async ms => {
      for (const end = clock.now() + ms; clock.now() < end;) {
        const [from, to] = [pick(), pick()]
        if (!from.freezer.isFrozen) simulation.send(from, to)
        await clock.advanceAsync(20)
      }
    },
    idle: async () =>
      [...simulation.rows].flatMap(([task, row]) =>
        simulation.hasQuorum && clock.now() - row.writtenAt > 200 ? [task] : [],
      ),
  }
}
