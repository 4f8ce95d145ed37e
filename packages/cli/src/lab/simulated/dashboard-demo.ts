import { setTimeout as pause } from 'node:timers/promises'
import { stopSignal } from '../../shutdown/stop.ts'
import type { Printer } from '../../terminal.ts'
import { pinnedService } from './control-page.ts'
import { serveDemo } from './demo-server.ts'
import { liveSpanMs } from './request-strip.ts'
import { SimulatedLab } from './simulated-lab.ts'

const stepMs = 20
/** After a laptop has slept, the simulation continues where it was. */
const maxStepMs = 1000
const settleMs = 3000
/** These show how VIPs spread over the nodes, and that a failover moves only those of the failed node. */
const otherServices = ['api', 'auth', 'dns', 'git', 'mail']

/** `carillon lab --dashboard`: runs simulated nodes in real time until Ctrl-C. */
export async function runDashboardDemo(nodes: readonly string[], terminal: Printer): Promise<number> {
  let isStopped = false
  void stopSignal().then(() => {
    isStopped = true
  })
  await using lab = new SimulatedLab(nodes, otherServices, pinnedService)
  await lab.build()
  // The page opens on a settled cluster, with a full strip.
  await lab.pause(settleMs + liveSpanMs)
  const server = await serveDemo(lab)
  terminal.print([lab.title, `Fail and restore them at ${server.listeningOrigin}/ (Ctrl-C ends the demo)`])
  let simulatedUntil = performance.now()
  while (!isStopped) {
    await pause(stepMs)
    const now = performance.now()
    await lab.pause(Math.min(now - simulatedUntil, maxStepMs))
    simulatedUntil = now
  }
  await server.close()
  return 0
}
