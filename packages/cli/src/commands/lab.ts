import { CarillonError } from '@carillon/runtime'
import type { LabOptions } from '../command-line/flags/lab.ts'
import { enter, inside, whyNoNamespaces } from '../lab/enter.ts'
import { runFailoverDemo } from '../lab/failover-demo.ts'
import type { Printer } from '../terminal.ts'

/** `carillon lab`: 0 if the addresses moved as expected. */
export async function lab(options: LabOptions, terminal: Printer): Promise<number> {
  const { bgp, pair, dashboard, keep, json } = options
  const nodes = pair ? ['node-a', 'node-b'] : ['node-a', 'node-b', 'node-c']
  if (dashboard && (bgp !== undefined || json))
    throw new CarillonError('USAGE', '--dashboard cannot be combined with --bgp or --json')
  if (dashboard) return (await import('../lab/simulated/dashboard-demo.ts')).runDashboardDemo(nodes, terminal)
  if (bgp !== undefined) return bgpLab(options, terminal)
  if (inside()) {
    await using real = new (await import('../lab/namespace-lab.ts')).NamespaceLab(nodes)
    return await runFailoverDemo(real, { keep, json }, terminal)
  }
  const unavailable = await whyNoNamespaces()
  if (!unavailable) return enter()
  // Simulated machines have nothing to look at with nsenter.
  if (keep)
    throw new CarillonError('LAB_UNAVAILABLE', `${unavailable.message}; use --dashboard instead of --keep`)
  terminal.warn(`The demo runs on simulated machines, because ${unavailable.message}.`)
  await using simulated = new (await import('../lab/simulated/simulated-lab.ts')).SimulatedLab(nodes)
  return await runFailoverDemo(simulated, { keep, json }, terminal)
}

async function bgpLab({ bgp, keep, json }: LabOptions, terminal: Printer): Promise<number> {
  const router = bgp === true ? undefined : bgp
  if (inside())
    return (await import('../lab/ecmp-demo.ts')).runEcmpDemo(
      { keep, json, ...(router && { router }) },
      terminal,
    )
  const unavailable = await whyNoNamespaces()
  if (unavailable) throw unavailable
  // Reports a missing router before anything is built.
  await (await import('../lab/router.ts')).findRouter(router)
  return enter()
}
