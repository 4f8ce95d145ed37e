import { setTimeout as pause } from 'node:timers/promises'
import type { AnycastLab, HostSpeaker } from '../../../test/support/peers/anycast/anycast-lab.ts'
import { hosts } from '../../../test/support/peers/anycast/site.ts'

/** Options of the hosts' BGP sessions, named as in Carillon's configuration file. */
export interface SessionOptions {
  readonly bfd?: boolean
  readonly gracefulRestart?: boolean
  readonly holdTimeSeconds?: number
  /** Shortens BIRD's wait of a minute after an error, for a benchmark that does not measure the recovery. */
  readonly reconnectsSoon?: boolean
}

/** A row of the benchmark. */
export interface RoutedEvent {
  readonly name: string
  readonly session?: SessionOptions
  /** Causes the event, and resolves when the routes have converged. */
  readonly play: (lab: AnycastLab, speaker: HostSpeaker) => Promise<void>
}

export const events: readonly RoutedEvent[] = [
  {
    name: 'kill',
    async play(lab) {
      await lab.stop('a', 'SIGKILL')
      await lab.waitForNextHops(['b', 'c'])
    },
  },
  {
    name: 'stall',
    async play(lab) {
      lab.signal('a', 'SIGSTOP')
      await pause(15_000)
      lab.signal('a', 'SIGCONT')
      // A speaker may react to the stall only when it resumes.
      await pause(2000)
      await lab.waitForNextHops(hosts)
    },
  },
  {
    name: 'dead backend',
    async play(lab) {
      // The phase of the health check would otherwise change the result by a factor of two.
      await lab.nextHealthCheck('a')
      await pause(100)
      await lab.killBackend('a')
      await lab.waitForNextHops(['b', 'c'])
    },
  },
  {
    name: 'cut with BFD',
    session: { bfd: true },
    async play(lab) {
      await lab.disconnect('a')
      await lab.waitForNextHops(['b', 'c'])
    },
  },
  {
    name: 'rolling restart',
    session: { gracefulRestart: true },
    play: (lab, speaker) => lab.rollingRestart(speaker),
  },
  {
    name: 'router restart',
    async play(lab) {
      await lab.replaceRouter()
      await lab.waitForNextHops(hosts)
    },
  },
]
