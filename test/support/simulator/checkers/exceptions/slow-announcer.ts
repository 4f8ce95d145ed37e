import type { RouteCase, RouteState } from './route-case.ts'

/** The provider has kept this node's claim waiting for `failOverAfterMs`, so the node has withdrawn the VIP's route too. */
function isDemoted({ cluster, address, node }: RouteState): boolean {
  const { scenario, provider, router } = cluster
  if (!provider || scenario.failOverAfterMs === undefined) return false
  if (router.routes(address, node.nextHop)) return false

  // A demotion outlasts every run, but not a restart.
  return provider.longestRefusalMs(node.name, address, node.startedAt) >= scenario.failOverAfterMs
}

export const slowAnnouncer: readonly RouteCase[] = [
  { name: 'slowAnnouncer', during: ['interruptedRoute', 'missingRoute'], applies: isDemoted },
]
