import { expect, it } from 'vitest'
import { firewallsIn, isOpen } from './firewall.ts'
import { markUnreadableMatches } from './iptables-matches.ts'

const chain = (name: string, hook: string, policy: string): string =>
  `\tchain ${name} {\n\t\ttype filter hook ${hook} priority filter; policy ${policy};\n\t}\n`
const forward = chain('FORWARD', 'forward', 'drop')
const own = `table inet carillon {\n${chain('asked', 'forward', 'accept')}}\n`

it.each([
  ['Docker', `table ip filter {\n${forward}\tchain DOCKER-USER {\n\t}\n}\n`, 'iptables -I DOCKER-USER'],
  ['ufw', `table ip filter {\n${forward}\tchain ufw-before-forward {\n\t}\n}\n`, 'before.rules'],
  ['ufw', `table ip6 filter {\n${forward}\tchain ufw6-before-forward {\n\t}\n}\n`, 'before6.rules'],
  ['the chain FORWARD of the table inet own', `table inet own {\n${forward}}\n`, 'ct status dnat accept'],
])('recognises %s by its chain, and advises how to allow forwarding', (name, chains, advice) => {
  const found = firewallsIn(`${own}${chains}`, 'forward')
  expect(found).toMatchObject([{ name, forwardAdvice: expect.stringContaining(advice) }])
  expect(firewallsIn(chains, 'input')).toEqual([])
})

it('advises the command of the detected firewall to open a port', () => {
  const chains = `table ip filter {\n${chain('INPUT', 'input', 'drop')}\tchain ufw-before-forward {\n\t}\n}\n`
  expect(firewallsIn(chains, 'input').map(one => one.portAdvice(7946))).toEqual(['ufw allow 7946'])
})

it('ignores a chain that accepts by default', () => {
  expect(firewallsIn(`table ip filter {\n${chain('FORWARD', 'forward', 'accept')}}\n`, 'forward')).toEqual([])
})

/**
 * Output of nft 1.0.6 for Debian's default firewalld 1.3.3, with eth0 in the zone `public`. Only the input
 * and forward chains are included; the omitted chains have no TCP or UDP rules.
 */
const firewalld = `table inet firewalld {
	chain filter_INPUT {
		type filter hook input priority filter + 10; policy accept;
		ct state { established, related } accept
		ct status dnat accept
		iifname "lo" accept
		ct state invalid drop
		jump filter_INPUT_ZONES
		reject with icmpx admin-prohibited
	}

	chain filter_FORWARD {
		type filter hook forward priority filter + 10; policy accept;
		ct state { established, related } accept
		ct status dnat accept
		iifname "lo" accept
		ct state invalid drop
		ip6 daddr { ::/96, ::ffff:0.0.0.0/96, 2002::/24, 2002:a00::/24, 2002:7f00::/24, 2002:a9fe::/32, 2002:ac10::/28, 2002:c0a8::/32, 2002:e000::/19 } reject with icmpv6 addr-unreachable
		jump filter_FORWARD_ZONES
		reject with icmpx admin-prohibited
	}

	chain filter_INPUT_ZONES {
		goto filter_IN_public
	}

	chain filter_FORWARD_ZONES {
		goto filter_FWD_public
	}

	chain filter_IN_public {
		jump filter_INPUT_POLICIES_pre
		jump filter_IN_public_pre
		jump filter_IN_public_log
		jump filter_IN_public_deny
		jump filter_IN_public_allow
		jump filter_IN_public_post
		jump filter_INPUT_POLICIES_post
		meta l4proto { icmp, ipv6-icmp } accept
		reject with icmpx admin-prohibited
	}

	chain filter_IN_public_allow {
		tcp dport 22 accept
		ip6 daddr fe80::/64 udp dport 546 accept
	}

	chain filter_FWD_public {
		jump filter_FORWARD_POLICIES_pre
		jump filter_FWD_public_pre
		jump filter_FWD_public_log
		jump filter_FWD_public_deny
		jump filter_FWD_public_allow
		jump filter_FWD_public_post
		jump filter_FORWARD_POLICIES_post
		reject with icmpx admin-prohibited
	}
}
`
const gossip = (['tcp', 'udp'] as const).map(protocol => ({ protocol, port: 7946 }))
const isClosed = (printed: string): readonly boolean[] =>
  gossip.map(one => firewallsIn(printed, 'input', one).length > 0 && !isOpen(printed, one))

it('detects firewalld, which rejects at the end of chains with an accept policy', () => {
  expect(isClosed(firewalld)).toEqual([true, true])
  const [found] = firewallsIn(firewalld, 'input', { protocol: 'udp', port: 7946 })
  expect(found?.name).toBe('firewalld')
  expect(found?.portAdvice(7946)).toBe(
    'firewall-cmd --permanent --add-port=7946/tcp --add-port=7946/udp && firewall-cmd --reload',
  )
  // The ruleset after the advised command has run.
  const rules = 'tcp dport 7946 accept\n\t\tudp dport 7946 accept'
  expect(isClosed(firewalld.replace('tcp dport 22 accept', rules))).toEqual([false, false])
})

it('firewalld forwards DNAT connections and nothing else', () => {
  expect(firewallsIn(firewalld, 'forward')).toEqual([])
  expect(isOpen(firewalld, 8080)).toBe(true)
  expect(firewallsIn(firewalld, 'forward', { device: 'carillon0' })).toHaveLength(1)
})

/** A table whose chain at the hook `input` has these rules. */
const input = (rules: string, more = '', policy = 'accept'): string =>
  `table inet own {\n${more}\tchain in {\n\t\ttype filter hook input priority filter; policy ${policy};\n\t\t${rules}\n\t}\n}\n`
const ports = '\tset ports {\n\t\ttype inet_service\n\t\telements = { 22,\n\t\t\t     7946 }\n\t}\n'
const other = '\tchain other {\n\t\taccept\n\t}\n'
const leaves = '\tchain other {\n\t\tfib daddr type local return\n\t\tdrop\n\t}\n'

it.each([
  ['a rule for another port', input('tcp dport 22 accept\n\t\treject'), [true, true]],
  ['one protocol', input('tcp dport 7946 accept\n\t\tdrop'), [false, true]],
  ['both protocols', input('meta l4proto { tcp, udp } th dport 7946 accept\n\t\tdrop'), [false, false]],
  ['a range', input('udp dport 7900-8000 counter packets 0 bytes 0 accept\n\t\tdrop'), [true, false]],
  ['several ports', input('tcp dport { 22, 7946 } accept\n\t\tdrop'), [false, true]],
  ['a set', input('th dport @ports ct state new accept\n\t\tdrop', ports), [false, false]],
  ['a map', input('tcp dport vmap { 22 : accept, 7946 : accept }\n\t\tdrop'), [false, true]],
  ['all ports but one', input('tcp dport != 22 drop'), [true, false]],
  ['connections that are known', input('ct state established,related accept', '', 'drop'), [true, true]],
  ['one network for the port', input('ip saddr 10.0.0.0/8 th dport 7946 accept', '', 'drop'), [false, false]],
  ['containers', input('iifname "docker0" goto other\n\t\tdrop', other), [true, true]],
  ['whatever comes', input('jump other\n\t\tdrop', other), [false, false]],
  ['what is for this host', input('jump other', leaves), [false, false]],
  ['words in a log', input('limit rate 3/minute log prefix "drop it " level info'), [false, false]],
  ['all but the port', input('th dport 7946 drop'), [true, true]],
])('evaluates the TCP and UDP gossip port against a chain that accepts %s', (_, printed, closed) => {
  expect(isClosed(printed)).toEqual(closed)
})

it.each([
  ['ip6 carillon-direct', 0],
  ['inet carillon-egress', 0],
  ['inet carillon-7950', 0],
  ['inet carillon-firewall', 1],
])("ignores only Carillon's own tables: %s", (table, count) => {
  const printed = input('udp dport 7948 drop').replace('inet own', table)
  expect(firewallsIn(printed, 'input', { protocol: 'udp', port: 7948 })).toHaveLength(count)
})

const counter = 'counter packets 0 bytes 0'
const missingExtension = 'XT match comment not found\nXT match conntrack not found\n'

it.each([
  ['a drop', input(` ${counter} drop`)],
  ['a drop of some UDP ports', input(`meta l4proto udp   ${counter} drop`)],
  ['an accept', input(` ${counter} accept`, '', 'drop')],
  ['a return', input(` ${counter} return\n\t\t${counter} drop`)],
  ['a jump', input(` ${counter} jump other`, other, 'drop')],
])('draws no conclusion from %s whose iptables match nft cannot print', (_, stdout) => {
  const printed = markUnreadableMatches(stdout, missingExtension)
  for (const connections of gossip) {
    expect(firewallsIn(printed, 'input', connections)).toEqual([])
    expect(isOpen(printed, connections)).toBe(false)
  }
})

it.each([
  ['a comment', markUnreadableMatches(input(` ${counter} drop`), 'XT match comment not found\n')],
  ['a comment, in the notation of nft 1.1', input(`xt match "comment" ${counter} drop`)],
  ['an unreadable drop', markUnreadableMatches(input(` ${counter} drop`, '', 'drop'), missingExtension)],
])('detects an unconditional drop despite %s', (_, printed) => {
  expect(isClosed(printed)).toEqual([true, true])
})
