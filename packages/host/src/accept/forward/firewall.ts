import { unreadableComment, unreadableMatch } from './iptables-matches.ts'

/** A class of connections to evaluate against a firewall. An absent field is unknown. */
export interface Connections {
  readonly protocol?: 'tcp' | 'udp'
  readonly port?: number
  /** This host has applied DNAT to the connections. */
  readonly isTranslated?: boolean
  /** The interface through which the connections enter or leave. */
  readonly device?: string
}

type Hook = 'input' | 'forward'
/** What nftables does with a packet. `unknown`: a rule with an unreadable match may exempt the connections from the rules after it. */
type NftVerdict = 'accept' | 'drop' | 'unknown'

/**
 * Result of testing a rule's condition against new connections.
 *
 * - `true`, `false`: the condition matches or not; `!=` inverts the result.
 * - `never`: no match, even with `!=`.
 * - `named`: a partial match, in a rule that is meant for these connections.
 * - undefined: unknown.
 */
type MatchResult = boolean | 'never' | 'named' | undefined

/** A match expression in nft's output. */
interface Condition {
  readonly pattern: RegExp
  readonly evaluate: (wanted: string, connections: Connections, hook: Hook) => MatchResult
  /** A match shows that the rule is meant for these connections, whatever its other conditions are. */
  readonly isSpecific: boolean
}

const values = '(\\{[^}]*\\}|\\S+)'
const condition = (key: string, evaluate: Condition['evaluate'], isSpecific = false): Condition => ({
  pattern: new RegExp(`(?<!\\S)(?:${key}) (!= )?${values}`, 'g'),
  evaluate,
  isSpecific,
})

const has = (wanted: string, word: string): boolean => wanted.split(/[^\w-]+/).includes(word)

/** `22`, `7900-8000` or `{ 22, 7900-8000 }` */
const hasPort = (wanted: string, port: number): boolean =>
  [...wanted.matchAll(/(\d+)(?:-(\d+))?/g)].some(
    ([, first, last = first]) => Number(first) <= port && port <= Number(last),
  )

const ofPort: Condition['evaluate'] = (wanted, { port }) =>
  port === undefined ? undefined : hasPort(wanted, port)

const numbers = { tcp: '6', udp: '17' }
const ofProtocol: Condition['evaluate'] = (wanted, { protocol }) =>
  protocol === undefined ? undefined : has(wanted, protocol) || has(wanted, numbers[protocol])

const conditions: readonly Condition[] = [
  ...(['tcp', 'udp'] as const).map(name =>
    condition(
      `${name} dport`,
      (wanted, connections, hook) =>
        connections.protocol !== undefined && connections.protocol !== name
          ? 'never'
          : ofPort(wanted, connections, hook),
      true,
    ),
  ),
  condition('th dport', ofPort, true),
  condition('meta l4proto|ip protocol|ip6 nexthdr', ofProtocol),
  condition('icmp \\w+|icmpv6 \\w+', () => 'never'),
  condition('ct state', wanted => has(wanted, 'new')),
  condition(
    'ct status',
    (wanted, connections) => has(wanted, 'dnat') && connections.isTranslated === true,
    true,
  ),
  condition(
    'iif|iifname|oifname',
    (wanted, { device }) =>
      has(wanted, 'lo') ? false : device !== undefined && has(wanted, device) ? true : undefined,
    true,
  ),
  // Assume that an address match is a CNI plugin's rule for its Pods. They are the source of egress, and the destination of DSR.
  condition('ip6? saddr', (_, { device, isTranslated }) => (device && !isTranslated ? 'named' : undefined)),
  condition('ip6? daddr', (_, { device, isTranslated }) => (device && isTranslated ? 'named' : undefined)),
  condition('fib daddr type', (wanted, _, hook) => has(wanted, hook === 'input' ? 'local' : 'unicast')),
]

/** Counter and log statements, which do not affect matching. */
const nonMatchStatements =
  /(?<!\S)(counter( packets \d+ bytes \d+| name \S+)?|log( (level|group|snaplen|queue-threshold|flags) \S+)*)(?!\S)/g

/** Whether a rule matches all, some or none of the connections, and whether it is explicitly meant for them. */
function matchRule(
  text: string,
  connections: Connections,
  hook: Hook,
): { readonly matches: 'all' | 'some' | 'none'; readonly isSpecific: boolean } {
  // Concatenations, as in kube-proxy's rules, are not evaluated.
  if (text.includes(' . ')) return { matches: 'some', isSpecific: false }
  let isNone = false
  let isNamed = false
  let rest = text.replace(nonMatchStatements, '')
  for (const { pattern, evaluate, isSpecific } of conditions)
    rest = rest.replace(pattern, (all, not: string | undefined, wanted: string) => {
      const result = evaluate(wanted, connections, hook)
      if (not === undefined && (result === 'named' || (result === true && isSpecific))) isNamed = true
      if (result === undefined || result === 'named') return all
      isNone ||= result === 'never' || result === (not !== undefined)
      return ''
    })
  return { matches: isNone ? 'none' : rest.trim() === '' ? 'all' : 'some', isSpecific: isNamed }
}

interface Rule {
  readonly condition: string
  /** `accept`, `drop`, `reject`, `return`, `jump` or `goto` */
  readonly verdict: string
  /** The chain of a `jump` or `goto`. */
  readonly target: string
}

/** Parses a line. A `vmap` expands to one rule per element. */
function rulesIn(line: string): readonly Rule[] {
  const [, before, elements] = /^(.*) vmap \{ (.*) \}/.exec(line) ?? []
  if (elements !== undefined)
    return elements.split(', ').flatMap(element => rulesIn(`${before} ${element.replace(' : ', ' ')}`))
  const [, condition, verdict, target = ''] =
    /^(.*?)(?<!\S)(accept|drop|reject|return|jump|goto)(?: (\S+).*)?$/.exec(
      line.replace(unreadableComment, '').replace(/ (comment|prefix) "[^"]*"/g, ''),
    ) ?? []
  return condition === undefined || verdict === undefined ? [] : [{ condition, verdict, target }]
}

/** The lines of each chain in a table, with named port sets and verdict maps inlined. */
function chainsIn(table: string): ReadonlyMap<string, readonly string[]> {
  const sets = new Map(
    [...table.matchAll(/^\s*(?:set|map) (\S+) \{$[^}]*?elements = (\{[^}]*\})/gm)].map(
      ([, name, elements = '']) => [name, elements.replace(/\s+/g, ' ')],
    ),
  )
  return new Map(
    [...table.matchAll(/^\s*chain (\S+) \{\n(.*?)^\s*\}$/gms)].map(([, name = '', body = '']) => [
      name,
      body
        .split('\n')
        .map(line =>
          line.trim().replace(/(?<=(?:dport|vmap) (?:!= )?)@(\S+)/g, (all, set) => sets.get(set) ?? all),
        ),
    ]),
  )
}

/** The verdict of a chain, including the chains that it jumps to, on new connections. Undefined if no rule decides. */
function nftVerdictOf(
  chains: ReturnType<typeof chainsIn>,
  name: string,
  connections: Connections,
  hook: Hook,
  /** Whether only some of the connections reach this chain, and whether a rule on the path is meant for them. */
  way: { readonly isPartial: boolean; readonly isNamed: boolean } = { isPartial: false, isNamed: false },
): NftVerdict | undefined {
  for (const { condition, verdict, target } of (chains.get(name) ?? []).flatMap(rulesIn)) {
    const { matches, isSpecific } = matchRule(condition, connections, hook)
    if (matches === 'none') continue
    const isAll = matches === 'all'
    const isNamed = way.isNamed || isSpecific
    const isPartial = way.isPartial || !isAll
    const isJump = verdict === 'jump' || verdict === 'goto'
    const isUnreadable = unreadableMatch.test(condition)
    const onward = isUnreadable ? way : { isPartial, isNamed }
    const found = isJump ? nftVerdictOf(chains, target, connections, hook, onward) : verdict
    const exempts = found === 'accept' || verdict === 'return' || verdict === 'goto'
    if (found === 'unknown' || (isUnreadable && exempts)) return 'unknown'
    // An `accept` that may be for another interface or network proves nothing about these connections.
    if (found === 'accept' && (isNamed || !isPartial || isJump)) return 'accept'
    if (isAll && (found === 'drop' || found === 'reject')) return 'drop'
    if ((isAll || isSpecific) && (verdict === 'return' || verdict === 'goto')) return undefined
  }
  return undefined
}

/** A base chain and its verdict on the connections. */
interface Decision {
  /** `inet firewalld` */
  readonly table: string
  readonly text: string
  readonly chain: string
  readonly verdict: NftVerdict | undefined
}

/** The tables of Carillon's own rules, in any family: local delivery (one for each speaker), DSR and egress. */
const ownTable = / carillon(-\d+|-direct|-egress)?$/

const decisionsIn = (printed: string, hook: Hook, connections: Connections): readonly Decision[] =>
  printed.split(/^(?=table )/m).flatMap(text => {
    const [, table] = /^table (\S+ \S+)/.exec(text) ?? []
    if (table === undefined || ownTable.test(table) || !text.includes(`type filter hook ${hook} `)) return []
    const chains = chainsIn(text)
    return [...chains].flatMap(([chain, lines]) => {
      const head = lines.find(line => line.startsWith(`type filter hook ${hook} `))
      if (head === undefined) return []
      const policy = head.includes('policy drop') ? 'drop' : undefined
      return { table, text, chain, verdict: nftVerdictOf(chains, chain, connections, hook) ?? policy }
    })
  })

/**
 * Whether the ruleset explicitly accepts these connections, and no chain drops them, for at least one IP
 * family. A port number means TCP or UDP connections that this host has redirected to that port.
 */
export function isOpen(printed: string, connections: number | Connections, hook: Hook = 'input'): boolean {
  if (typeof connections === 'number')
    return (['tcp', 'udp'] as const).some(protocol =>
      isOpen(printed, { protocol, port: connections, isTranslated: true }),
    )
  const all = decisionsIn(printed, hook, connections)
  return ['ip ', 'ip6 '].some(family => {
    const verdicts = all
      .filter(({ table }) => table.startsWith(family) || table.startsWith('inet '))
      .map(decision => decision.verdict)
    return verdicts.includes('accept') && !verdicts.includes('drop')
  })
}

/** Whether the fate of these connections depends on a rule that cannot be read. */
export const isUnknown = (printed: string, connections: Connections, hook: Hook): boolean =>
  decisionsIn(printed, hook, connections).some(({ verdict }) => verdict === 'unknown')

/** A chain of this host's firewall that drops connections. */
export interface Firewall {
  /** The firewall program, or else the chain and table. */
  readonly name: string
  /** How to allow the connections that this host forwards for its VIPs. */
  readonly forwardAdvice: string
  /** How to open a port. */
  readonly portAdvice: (port: number) => string
  /** How to allow forwarding from and to an interface. */
  readonly deviceAdvice: (device: string) => string
}

const translated = '-m conntrack --ctstate DNAT -j ACCEPT'

/** A firewall program, recognised by a characteristic chain name. */
interface KnownFirewall extends Partial<Omit<Firewall, 'forwardAdvice'>> {
  readonly name: string
  readonly chain: RegExp
  /** Absent: both hooks. */
  readonly hook?: Hook
  readonly forwardAdvice?: (six: string) => string
}

/**
 * ufw precedes Docker, because a ufw rule is persistent and also covers Docker's chain. firewalld already
 * accepts DNAT connections.
 */
const knownFirewalls: readonly KnownFirewall[] = [
  {
    name: 'firewalld',
    chain: /chain (filter_)?INPUT_ZONES \{/,
    portAdvice: port =>
      `firewall-cmd --permanent --add-port=${port}/tcp --add-port=${port}/udp && firewall-cmd --reload`,
    deviceAdvice: device =>
      `firewall-cmd --permanent --zone=trusted --add-interface=${device} && firewall-cmd --reload`,
  },
  {
    name: 'ufw',
    chain: /chain ufw6?-before-forward \{/,
    forwardAdvice: six =>
      `add the line "-A ufw${six}-before-forward ${translated}" above COMMIT in /etc/ufw/before${six}.rules, then ufw reload`,
    portAdvice: port => `ufw allow ${port}`,
  },
  {
    name: 'Docker',
    chain: /chain DOCKER-USER \{/,
    hook: 'forward',
    forwardAdvice: six =>
      `ip${six}tables -I DOCKER-USER ${translated}; for a permanent fix, enable forwarding in /etc/sysctl.d, before Docker starts`,
  },
]

/** The firewalls in the output of `nft list ruleset` that drop these connections at a netfilter hook. */
export function firewallsIn(
  printed: string,
  hook: Hook,
  connections: Connections = { isTranslated: true },
): readonly Firewall[] {
  return decisionsIn(printed, hook, connections)
    .filter(({ verdict }) => verdict === 'drop')
    .map(({ table, text, chain }) => {
      const owner = knownFirewalls.find(
        firewall => (firewall.hook ?? hook) === hook && firewall.chain.test(text),
      )
      const where = `the chain ${chain} of the table ${table}`
      return {
        name: owner?.name ?? where,
        forwardAdvice:
          owner?.forwardAdvice?.(table.startsWith('ip6 ') ? '6' : '') ??
          `allow DNAT connections in ${where}: ct status dnat accept`,
        portAdvice: owner?.portAdvice ?? (port => `allow UDP and TCP port ${port} in ${where}`),
        deviceAdvice:
          owner?.deviceAdvice ??
          (device =>
            `${['-i', '-o'].map(way => `iptables -I FORWARD ${way} ${device} -j ACCEPT`).join('; ')}, and the same with ip6tables`),
      }
    })
}
