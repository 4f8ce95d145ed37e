import { eventually, type WaitOptions } from '../../../support/eventually.ts'
import type { Router, RouterPath } from './router.ts'

/** Timeout that excludes BGP's fallbacks: the default hold time of 90 s and the default restart time of 120 s. */
export const beforeDefaultTimers: WaitOptions = { withinMs: 30_000 }

/** The routes of both families that a router has received from a neighbour, by prefix. */
export async function receivedRoutes(
  router: Router,
  neighbor: string,
): Promise<ReadonlyMap<string, RouterPath>> {
  const found = new Map<string, RouterPath>()
  for (const family of ['ipv4', 'ipv6'] as const)
    for (const [prefix, paths] of await router.routes(family)) {
      const path = paths.find(candidate => candidate.neighbor === neighbor)
      if (path) found.set(prefix, path)
    }
  return found
}

/** Waits until a router has exactly these prefixes from a neighbour, and each path meets the condition. */
export async function waitForRoutes(
  router: Router,
  neighbor: string,
  wanted: Readonly<Record<string, Partial<RouterPath>>>,
  options?: WaitOptions,
): Promise<void> {
  const matches = (path: RouterPath | undefined, want: Partial<RouterPath>): boolean =>
    Object.entries(want).every(
      ([key, value]) => JSON.stringify(path?.[key as keyof RouterPath]) === JSON.stringify(value),
    )
  let actual: ReadonlyMap<string, RouterPath> = new Map()
  const poll = async (): Promise<true | undefined> => {
    actual = await receivedRoutes(router, neighbor)
    const all = Object.entries(wanted)
    return (
      (actual.size === all.length && all.every(([prefix, want]) => matches(actual.get(prefix), want))) ||
      undefined
    )
  }
  await eventually(`${router.version} to have the expected routes from ${neighbor}`, poll, options).catch(
    (error: Error) => {
      const text = (value: unknown): string => JSON.stringify(value, undefined, 1)
      throw new Error(
        `${error.message}: got ${text(Object.fromEntries(actual))}, expected ${text(wanted)}\n${router.log}`,
      )
    },
  )
}
