import type { Fault } from './fault.ts'

/** The UDP port of answers.cc. */
const probePort = 7000

/** Returns the nftables script that replaces the filter of a switch with one for the active faults. */
export function switchRules(active: readonly Fault[], portOf: (host: string) => string): string {
  const rules = active.flatMap(fault => {
    const ports = fault.hosts.map(host => `"${portOf(host)}"`)
    return dropMatches(fault, `{ ${ports.join(', ')} }`)
  })
  return [
    'add table bridge faults',
    'add chain bridge faults frames { type filter hook forward priority 0; }',
    'flush chain bridge faults frames',
    'add chain bridge faults loss { type filter hook forward priority 1; }',
    'flush chain bridge faults loss',
    // A probe that the switch drops at random would count as an outage of the product.
    `add rule bridge faults loss udp dport ${probePort} accept`,
    `add rule bridge faults loss udp sport ${probePort} accept`,
    ...rules.map(rule => `add rule bridge faults ${rule} drop`),
  ].join('\n')
}

/** Returns the chain and the match of each rule that drops frames. */
function dropMatches({ kind, lossPercent }: Fault, ports: string): string[] {
  const [from, to] = [`iifname ${ports}`, `oifname ${ports}`]
  switch (kind) {
    case 'link cut':
    case 'VM pause':
      return [`frames ${from}`, `frames ${to}`]
    case 'inbound cut':
      return [`frames ${to}`]
    case 'outbound cut':
      return [`frames ${from}`]
    case 'partition':
      return [`frames ${from} oifname != ${ports}`, `frames iifname != ${ports} ${to}`]
    case 'path cut':
      return [`frames ${from} ${to}`]
    case 'packet loss':
      return [from, to].map(direction => `loss ${direction} numgen random mod 100 < ${lossPercent}`)
    default:
      return []
  }
}
