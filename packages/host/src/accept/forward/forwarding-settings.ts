import { readFileSync } from 'node:fs'
import type { Family } from '@carillon/runtime'

const settings = [
  [4, 'net/ipv4/ip_forward'],
  [6, 'net/ipv6/conf/all/forwarding'],
] as const

/** RTF_ADDRCONF: the route came from a router advertisement. */
const ADVERTISED = 0x40000

const readFile = (path: string): string => readFileSync(path, 'utf8')

/**
 * The sysctls to set before the kernel forwards packets of these families. Undefined if forwarding is
 * enabled.
 *
 * @param read reads a file in /proc
 */
export function missingSettings(
  families: ReadonlySet<Family>,
  read: (path: string) => string = readFile,
): string | undefined {
  const off = settings.find(
    ([family, path]) => families.has(family) && read(`/proc/sys/${path}`).trim() === '0',
  )
  if (!off) return undefined
  const [family, path] = off
  const set = `set ${path.replaceAll('/', '.')}=1`
  const losing = family === 6 ? interfacesLosingDefaultRoute(read) : []
  return losing.length === 0
    ? set
    : `first set ${losing.map(name => `net.ipv6.conf.${name}.accept_ra=2`).join(' ')}, without which this host loses its default route, then ${set}`
}

/**
 * Interfaces that lose their default route once IPv6 forwarding is enabled, because the kernel then ignores
 * router advertisements.
 */
function interfacesLosingDefaultRoute(read: (path: string) => string): readonly string[] {
  const advertised = read('/proc/net/ipv6_route')
    .split('\n')
    .map(line => line.trim().split(/\s+/))
    .filter(
      ([, length, , , , , , , flags = '']) => length === '00' && Number.parseInt(flags, 16) & ADVERTISED,
    )
    .map(words => words[9] ?? '')
  return [...new Set(advertised)].filter(
    name => read(`/proc/sys/net/ipv6/conf/${name}/accept_ra`).trim() !== '2',
  )
}
