import { canonicalAddress } from './address.ts'
import type { Endpoint } from './network.ts'

/** The system's resolver. */
export const dnsLookup = async (host: string): Promise<readonly string[]> => {
  const { lookup } = await import('node:dns/promises')
  return (await lookup(host, { all: true })).map(resolved => resolved.address)
}

/** Whether a lookup error is a DNS answer (NXDOMAIN or NODATA), as opposed to a timeout or a server failure. */
export const isNegativeAnswer = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOTFOUND' || error.code === 'ENODATA')

/** A parsed entry of the join list. If `named`, `at.address` is a host name that may resolve to several addresses. */
export interface JoinTarget {
  readonly at: Endpoint
  readonly named: boolean
}

/** Parses `host`, `host:port`, `[address]:port` or a bare IPv6 address, after an optional `name/`. */
export function parseJoinTarget(target: string, defaultPort: number): JoinTarget {
  const { host, port } = split(target, defaultPort)
  const literal = canonicalAddress(host)
  return { at: { address: literal ?? host, port }, named: literal === undefined }
}

function split(target: string, defaultPort: number): { readonly host: string; readonly port: number } {
  const text = target.slice(target.indexOf('/') + 1)
  const bracketed = /^\[([^\]]+)\](?::(\d+))?$/.exec(text)
  const plain = /^([^:]+)(?::(\d+))?$/.exec(text)
  const match = bracketed ?? plain
  if (!match) return { host: text, port: defaultPort }
  return { host: match[1] as string, port: match[2] === undefined ? defaultPort : Number(match[2]) }
}
