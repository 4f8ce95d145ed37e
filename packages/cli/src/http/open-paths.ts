import { isOverLoopback } from '@carillon/runtime/unstable'

/** The paths that a port exposes to the network, such as `/metrics`; undefined for all paths. */
export type OpenPaths = readonly string[] | undefined

/**
 * Whether a connection is limited to the `open` paths. Loopback connections, such as those of `kubectl
 * port-forward`, can access every path.
 *
 * @param local local address of the connection; undefined if it is closed
 */
export const isRestricted = (open: OpenPaths, local: string | undefined): open is readonly string[] =>
  open !== undefined && !isOverLoopback(local)

/** The paths to expose when two flags name the same port. */
export const joinPaths = (a: OpenPaths, b: OpenPaths): OpenPaths => a && b && [...a, ...b]
