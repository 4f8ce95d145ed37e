import { CarillonError, canonicalAddress } from '@carillon/runtime'
import { checkKnownOptions, definedFields, hostOnlyInterfaces } from '@carillon/runtime/unstable'
import { minFrameBudget } from './frame-budget.ts'

/** Options of `arp` and `ndp`. */
export interface Layer2Options {
  /**
   * The only interfaces to use, by name.
   * @default 'all'
   */
  readonly interfaces?: 'all' | readonly string[]
  /**
   * Interfaces to exclude: regular expressions, each searched for anywhere in the name.
   * @default the interfaces of container runtimes and overlays, see `defaultExcludedInterfaces`
   */
  readonly excludeInterfaces?: readonly string[]
  /**
   * Number of gratuitous announcements of an address after a failover. The first is sent immediately.
   * @default 5; with `ndp` 3, the most that RFC 4861 allows
   */
  readonly rounds?: number
  /**
   * Milliseconds between these announcements.
   * @default 1100
   */
  readonly roundIntervalMs?: number
  /**
   * Milliseconds between further announcements for as long as the address is held; 0: none.
   * @default 0
   */
  readonly refreshMs?: number
  /**
   * The most frames that an interface sends in any second; 0: no limit. `arp` and `ndp` share the budget if both have one. Leave room for
   * the kernel's own frames: 10 suits the limit of 15 of dynamic ARP inspection.
   * @default 0
   */
  readonly frameBudget?: number
  /**
   * VIPs that behave like addresses of this host. Unless its advertisement names interfaces, such a VIP is announced only on the
   * interfaces in its subnet, if there are any. On an interface that forwards IPv6, it has the Router flag.
   * @default []
   */
  readonly hostAddresses?: readonly string[] | 'all'
  /**
   * Grace period after another host first claims an address, in milliseconds. The address is then probed, and
   * a reply counts as a conflict. During a failover, the old owner briefly sees claims from the new owner.
   * @default 1000
   */
  readonly conflictGraceMs?: number
  /**
   * Whether to defend an address (RFC 5227 section 2.4): announce it again half a second after another host
   * claims it, and then at most every 10 s.
   * @default true
   */
  readonly defend?: boolean
  /**
   * Whether to probe for a duplicate address one second after the first announcement (RFC 5227, RFC 4862).
   * Otherwise another host with the address is detected only when it sends ARP or NDP for it.
   * @default false
   */
  readonly probe?: boolean
  /**
   * Whether to run in the network worker thread, so that a busy main thread cannot delay replies. Takes
   * effect only with the network of `carillon/sockets`, the system clock and `Math.random`; or in a `MemoryProcess`.
   * @default true
   */
  readonly thread?: boolean
}

/** Validated options with all defaults. */
export interface Layer2Settings {
  readonly interfaces: 'all' | ReadonlySet<string>
  readonly excluded: readonly RegExp[]
  readonly rounds: number
  readonly roundIntervalMs: number
  readonly refreshMs: number
  readonly frameBudget: number
  readonly hostAddresses: Pick<ReadonlySet<string>, 'has' | 'size'>
  readonly conflictGraceMs: number
  readonly defend: boolean
  readonly probe: boolean
}

/** Name patterns of interfaces without clients: those of container runtimes, overlays and the host itself. */
export const defaultExcludedInterfaces: readonly string[] = hostOnlyInterfaces

/** The default options. */
export const defaultOptions: Required<Layer2Options> = Object.freeze({
  interfaces: 'all',
  excludeInterfaces: defaultExcludedInterfaces,
  rounds: 5,
  roundIntervalMs: 1100,
  refreshMs: 0,
  frameBudget: 0,
  hostAddresses: [],
  conflictGraceMs: 1000,
  defend: true,
  probe: false,
  thread: true,
})

const bad = (field: string, value: unknown, wanted: string): CarillonError =>
  new CarillonError('BAD_OPTIONS', `${field} is ${JSON.stringify(value)}: expected ${wanted}`, { field })

function pattern(source: unknown, at: number): RegExp {
  const field = `excludeInterfaces[${at}]`
  if (typeof source !== 'string') throw bad(field, source, 'a regular expression as a string')
  try {
    return new RegExp(source)
  } catch (cause) {
    throw new CarillonError(
      'BAD_OPTIONS',
      `${field} is "${source}", which is not a regular expression: correct or remove it`,
      { field, value: source },
      { cause },
    )
  }
}

/** Validates options and fills in defaults. Throws `BAD_OPTIONS`, which names the field. */
export function parseOptions(options: Layer2Options = {}): Layer2Settings {
  const { interfaces, excludeInterfaces, defend, probe, thread, frameBudget, hostAddresses, ...numbers } = {
    ...defaultOptions,
    ...definedFields(options),
  }
  const { rounds, roundIntervalMs, refreshMs, conflictGraceMs } = numbers
  for (const [field, value] of Object.entries({ rounds, roundIntervalMs, refreshMs, conflictGraceMs })) {
    if (!Number.isFinite(value) || value < 0) throw bad(field, value, 'a non-negative number')
  }
  if (!Number.isInteger(rounds) || rounds < 1) throw bad('rounds', rounds, 'a positive integer')
  // Shorter intervals would only load the segment.
  if (rounds > 1 && roundIntervalMs < 10) throw bad('roundIntervalMs', roundIntervalMs, 'at least 10')
  if (refreshMs > 0 && refreshMs < 1000) throw bad('refreshMs', refreshMs, '0, or at least 1000')
  for (const [field, value] of Object.entries({ defend, probe, thread }))
    if (typeof value !== 'boolean') throw bad(field, value, 'true or false')
  if (frameBudget !== 0 && !(Number.isInteger(frameBudget) && frameBudget >= minFrameBudget))
    throw bad('frameBudget', frameBudget, `0, or an integer of at least ${minFrameBudget}`)
  const addresses = [hostAddresses].flat().flatMap(text => canonicalAddress(String(text)) ?? [])
  if (hostAddresses !== 'all' && addresses.length !== hostAddresses?.length)
    throw bad('hostAddresses', hostAddresses, 'a list of IP addresses')
  const names = readInterfaces(interfaces)
  if (!names) throw bad('interfaces', interfaces, "'all' or a list of names")
  if (!Array.isArray(excludeInterfaces))
    throw bad('excludeInterfaces', excludeInterfaces, 'a list of regular expressions')
  const excluded = excludeInterfaces.map(pattern)
  return Object.freeze({
    interfaces: names,
    excluded,
    rounds,
    roundIntervalMs,
    refreshMs,
    frameBudget,
    hostAddresses:
      hostAddresses === 'all' ? { has: () => true, size: Number.POSITIVE_INFINITY } : new Set(addresses),
    conflictGraceMs,
    defend,
    probe,
  })
}

/** Parses a selection of interfaces, by default all; undefined when it is invalid. */
export function readInterfaces(value: unknown): 'all' | ReadonlySet<string> | undefined {
  if (value === undefined || value === 'all') return 'all'
  if (!Array.isArray(value) || !value.every(name => typeof name === 'string')) return undefined
  return new Set(value as string[])
}

const optionNames = Object.keys(defaultOptions)

/** Throws a `TypeError` for an unknown option. */
export const checkOptionNames = (subject: string, options: Layer2Options): void =>
  checkKnownOptions(subject, options, optionNames, {
    iface: 'interfaces',
    device: 'interfaces',
    exclude: 'excludeInterfaces',
  })
