/** Resolves a host name to its addresses; empty when there are none. Rejects if the lookup fails. */
export type Resolve = (host: string) => Promise<readonly string[]>
