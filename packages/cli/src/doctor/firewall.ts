import { directTable } from '@carillon/host/direct-return'
import { egressTable, tunnelDevice, tunnelPort } from '@carillon/host/egress'
import { directDevices, firewallsIn, isOpen, isUnknown, unreadableMatch } from '@carillon/host/unstable'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('firewall')

/** The firewall rules of this host, and the gossip port that they must allow. */
export interface FirewallFacts {
  /** Output of `nft list ruleset`; undefined if it cannot be read. */
  readonly rules: string | undefined
  readonly gossipPort: number
}

/** A port that must be open for incoming traffic. */
interface RequiredPort {
  readonly port: number
  readonly protocols: readonly ('tcp' | 'udp')[]
  /** `one`: the Service uses one of the protocols, but the rules do not show which. */
  readonly needs: 'all' | 'one'
  /** Traffic only reaches the port through this host's own DNAT. */
  readonly isTranslated?: boolean
  /** What breaks if the port is blocked. */
  readonly impact: string
}

/** Whether the firewall of this host allows the traffic that Carillon needs. */
export function checkFirewall({ rules, gossipPort }: FirewallFacts): readonly Finding[] {
  if (rules === undefined)
    return [finding('', 'skipped', 'unknown: rules cannot be read: that needs nft and CAP_NET_ADMIN')]
  const own = rules.split(/^(?=table )/m).filter(text => text.startsWith('table inet carillon'))
  const both = ['tcp', 'udp'] as const
  const gossip = { port: gossipPort, protocols: both, needs: 'all' } as const
  const tunnel = { port: tunnelPort, protocols: ['udp'], needs: 'all' } as const
  const near = own.flatMap(text =>
    (/set near \{[^}]*elements = \{([^}]*)\}/.exec(text)?.[1]?.match(/\d+/g) ?? []).map(port => ({
      port: Number(port),
      protocols: both,
      needs: 'one' as const,
      isTranslated: isForThisHost(text, port),
    })),
  )
  const unreadable =
    'unknown: some iptables rules cannot be read here: run "carillon doctor" on the host to check them'
  return [
    ...(unreadableMatch.test(rules) ? [finding('iptables', 'skipped', unreadable)] : []),
    checkPort(rules, { ...gossip, impact: 'other nodes may not reach this node' }),
    ...near.map(entry =>
      checkPort(rules, {
        ...entry,
        impact: 'connections that Carillon forwards to this port may be blocked',
      }),
    ),
    ...(own.some(text => text.includes('chain asked {')) ? [checkForwarding(rules)] : []),
    ...(own.some(text => text.startsWith(`table ${egressTable} `))
      ? [
          checkPort(rules, {
            ...tunnel,
            impact: 'Pods on other nodes may be unable to use egress IPs on this node',
          }),
          checkTunnel(rules, 'egress', [tunnelDevice]),
        ]
      : []),
    ...(rules.includes(`table netdev ${directTable} `)
      ? [
          checkPort(rules, { ...tunnel, impact: 'connections to Pods on this node may be blocked' }),
          checkTunnel(rules, 'direct return', directDevices, true),
        ]
      : []),
  ]
}

const unknown = (subject: string): Finding =>
  finding(subject, 'skipped', 'unknown: it depends on a rule that cannot be read')

/** Whether the port belongs to a Service without endpoints, so that no other host forwards connections to it. */
const isForThisHost = (own: string, port: string): boolean =>
  new RegExp(`redirect to :${port}\\b`).test(own) && !new RegExp(`dnat .*[.:] ?${port}\\b`).test(own)

function checkPort(
  rules: string,
  { port, protocols, needs, impact, isTranslated = false }: RequiredPort,
): Finding {
  const subject = `port ${port}`
  const traffic = protocols.map(protocol => ({ protocol, port, isTranslated }))
  const open = traffic.filter(entry => isOpen(rules, entry))
  const closed = traffic.flatMap(entry => {
    const [firewall] = open.includes(entry) ? [] : firewallsIn(rules, 'input', entry)
    return firewall ? [{ firewall, protocol: entry.protocol.toUpperCase() }] : []
  })
  const [first] = closed
  if (!first && traffic.some(entry => isUnknown(rules, entry, 'input'))) return unknown(subject)
  if (!first || (needs === 'one' && closed.length < traffic.length))
    return finding(subject, 'ok', open.length > 0 ? 'a rule accepts it' : 'no chain drops incoming traffic')
  const what = closed.map(entry => entry.protocol).join(' and ')
  return finding(
    subject,
    'warning',
    `${first.firewall.name} drops ${what}: ${impact}`,
    first.firewall.portAdvice(port),
  )
}

function checkForwarding(rules: string): Finding {
  const subject = 'forwarding'
  const traffic = { isTranslated: true }
  if (isOpen(rules, traffic, 'forward')) return finding(subject, 'ok', 'a rule accepts DNAT connections')
  const [closed] = firewallsIn(rules, 'forward', traffic)
  if (!closed && isUnknown(rules, traffic, 'forward')) return unknown(subject)
  if (!closed) return finding(subject, 'ok', 'no chain drops forwarded traffic')
  const message = `${closed.name} drops traffic by default: connections to endpoints on other hosts may be blocked`
  return finding(subject, 'warning', message, closed.forwardAdvice)
}

/** Whether this host forwards traffic that arrives through a tunnel between nodes. */
function checkTunnel(
  rules: string,
  subject: string,
  devices: readonly string[],
  isTranslated = false,
): Finding {
  const unconfirmed = devices.filter(device => !isOpen(rules, { device, isTranslated }, 'forward'))
  if (unconfirmed.length === 0) return finding(subject, 'ok', 'a rule accepts traffic from other nodes')
  const closed = unconfirmed.flatMap(device => {
    const [firewall] = firewallsIn(rules, 'forward', { device, isTranslated })
    return firewall ? [{ name: firewall.name, advice: firewall.deviceAdvice(device) }] : []
  })
  if (!closed[0] && unconfirmed.some(device => isUnknown(rules, { device, isTranslated }, 'forward')))
    return unknown(subject)
  if (!closed[0]) return finding(subject, 'ok', 'no chain drops forwarded traffic')
  const message = `${closed[0].name} drops traffic by default: connections from other nodes may be blocked`
  return finding(subject, 'warning', message, closed.map(({ advice }) => advice).join('; '))
}
