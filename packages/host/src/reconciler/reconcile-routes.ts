import type { Network, RouteTable } from '@carillon/runtime'
import { toHostError } from '../host-error.ts'
import type { RefusalOptions } from '../refusals/kernel-refusal.ts'
import type { KernelReconciler } from './kernel-reconciler.ts'

/** Carillon also adds policy rules for the main table, so that the host's own routes take precedence. */
const mainTable = 254

const name = 'the routes of BGP peers'

/** Wraps a network so that routes and rules that other programs remove from its routing tables are restored. */
export function reconcileRoutes<T extends Network>(
  network: T,
  reconciler: Pick<KernelReconciler, 'add'>,
  { reportRefusals }: RefusalOptions = {},
): T {
  async function reportingFailure<Result>(change: Promise<Result> | undefined): Promise<Result | undefined> {
    try {
      return await change
    } catch (error) {
      reportRefusals?.([{ feature: name, cause: toHostError(error).message }])
      throw error
    }
  }
  const routeTable = async (number: number): Promise<RouteTable> => {
    const table = await reportingFailure(network.routeTable?.(number))
    if (!table) throw new Error('this network has no table of routes')
    let wanted: ReadonlySet<string> = new Set()
    const registration = reconciler.add({
      name,
      isHit: ({ kind, of, prefix = '' }) =>
        kind === 'rule'
          ? of === number || of === mainTable
          : kind === 'route' && of === number && wanted.has(prefix),
      look: async () => (await table.renew?.()) ?? 0,
    })
    return {
      async set(routes) {
        // Update first, so that this process's own removals do not count as drift.
        wanted = new Set(routes.map(({ prefix }) => prefix))
        await reportingFailure(table.set(routes))
        reportRefusals?.([])
      },
      async [Symbol.asyncDispose]() {
        registration[Symbol.dispose]()
        await table[Symbol.asyncDispose]()
      },
    }
  }
  // A copy would lack `threadModule`, and the private fields of a class.
  return new Proxy(network, {
    get(target, key) {
      const value: unknown = Reflect.get(target, key)
      if (typeof value !== 'function') return value
      return key === 'routeTable' ? routeTable : value.bind(target)
    },
  })
}
