import type { SpeakerStatus } from '@carillon/core'
import type { SessionDocument } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { describe, expect, it } from 'vitest'
import { checkPeer, checkSession, type ProbedPeer } from './bgp.ts'
import { checkClock } from './clock.ts'
import type { Finding } from './finding.ts'
import { checkFirewall } from './firewall.ts'
import { checkPort, checkReach, flagValuesIn, isOurs } from './gossip.ts'
import { checkKernel, type KernelFacts } from './kernel.ts'
import { checkPrivileges } from './privileges.ts'
import { inodesOf } from './probe/proc.ts'
import { checkRealTime, type RealTimeFacts } from './real-time.ts'
import { checkResponders } from './responders.ts'
import { checkRoutes, type ReturnPath } from './routes.ts'
import { checkServiceLB } from './service-lb.ts'
import { checkSpeaker } from './speaker.ts'
import { checkStrictArp } from './strict-arp.ts'

/** Results by subject. */
const results = (findings: readonly Finding[]): Record<string, string> =>
  Object.fromEntries(findings.map(({ subject, result }) => [subject, result]))

/** Whether every warning and error comes with advice. */
const hasAdvice = (findings: readonly Finding[]): boolean =>
  findings.every(({ result, advice }) => result !== 'error' || (advice ?? '').length > 10)

describe('privileges', () => {
  it('passes for root', () => {
    expect(checkPrivileges(0x1ffffffffffn).map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok'])
  })

  it('fails without CAP_NET_RAW, and skips optional capabilities', () => {
    const findings = checkPrivileges(0n)
    expect(results(findings)).toEqual({
      CAP_NET_RAW: 'error',
      CAP_NET_BIND_SERVICE: 'skipped',
      CAP_SYS_NICE: 'warning',
      CAP_NET_ADMIN: 'skipped',
    })
    expect(hasAdvice(findings)).toBe(true)
    expect(results(checkPrivileges(1n << 13n))).toMatchObject({ CAP_NET_RAW: 'ok', CAP_SYS_NICE: 'warning' })
  })

  it('is skipped if the capabilities cannot be read', () => {
    expect(checkPrivileges(undefined)).toMatchObject([{ result: 'skipped' }])
  })
})

describe('real-time priority', () => {
  const given: RealTimeFacts = {
    of: 'speaker',
    isRealTime: false,
    isCapable: true,
    budgetUs: undefined,
    isFiltered: false,
  }

  it('passes if the speaker has it or would get it', () => {
    for (const of of ['speaker', 'this process'] as const)
      expect(checkRealTime({ ...given, of, isRealTime: true })).toMatchObject({ result: 'ok' })
    expect(checkRealTime(undefined)).toMatchObject({ result: 'skipped' })
  })

  it.each([
    ['the capability', { isCapable: false, isFiltered: true, budgetUs: 0 }, /CAP_SYS_NICE is missing/],
    ['time for its cgroup', { isFiltered: true, budgetUs: 0 }, /cpu\.rt_runtime_us is 0/],
    ['a system call', { isFiltered: true, budgetUs: 950_000 }, /seccomp filter/],
    ['nothing but a calmer moment', {}, /just started/],
  ] as const)('names the cause if it lacks %s', (_, facts, message) => {
    const found = checkRealTime({ ...given, ...facts })
    expect(found).toMatchObject({ result: 'warning', message: expect.stringMatching(message) })
    expect(found.advice).toBeTruthy()
  })
})

describe('kernel', () => {
  const able: KernelFacts = {
    frames: undefined,
    md5: undefined,
    device: undefined,
    minimumTtl: undefined,
    ipv6: true,
    vrf: true,
  }

  it('passes with all features', () => {
    expect(new Set(checkKernel(able).map(({ result }) => result))).toEqual(new Set(['ok']))
  })

  it('names each missing feature and its effect', () => {
    const findings = checkKernel({
      frames: 'EPERM',
      md5: 'ENOPROTOOPT',
      device: 'EPERM',
      minimumTtl: 'ENOPROTOOPT',
      ipv6: undefined,
      vrf: false,
    })
    expect(results(findings)).toEqual({
      'packet sockets': 'error',
      'TCP-MD5': 'warning',
      SO_BINDTODEVICE: 'warning',
      'minimum TTL': 'warning',
      IPv6: 'warning',
      VRF: 'skipped',
    })
    expect(findings[0]?.advice).toContain('CAP_NET_RAW')
    expect(results(checkKernel({ ...able, ipv6: false }))).toMatchObject({ IPv6: 'warning' })
  })
})

describe('gossip', () => {
  const bind = { address: '0.0.0.0', port: 7946 }
  const member = { address: '10.0.0.2', port: 7946 }

  it('reports whether the port is free, held by Carillon, or held by another program', () => {
    expect(checkPort(bind, 'UDP', { state: 'free' })).toMatchObject({
      result: 'ok',
      subject: '0.0.0.0:7946 UDP',
    })
    const ours = checkPort(bind, 'TCP', { state: 'held', pid: 7, command: 'node /usr/bin/carillon run' })
    expect(ours).toMatchObject({ result: 'ok', message: 'held by node /usr/bin/carillon run (pid 7)' })
    const other = checkPort(bind, 'TCP', { state: 'held', pid: 8, command: '/speaker --port=7472' })
    expect(other).toMatchObject({
      result: 'error',
      message: expect.stringContaining('/speaker --port=7472 (pid 8)'),
    })
    expect(checkPort(bind, 'UDP', { state: 'unknown' }).result).toBe('warning')
    expect(checkPort(bind, 'UDP', { state: 'unbindable', code: 'EADDRNOTAVAIL' })).toMatchObject({
      result: 'error',
      advice: expect.stringContaining('--gossip-bind'),
    })
  })

  it.each([
    ['node /opt/carillon/packages/cli/bin/carillon.js run', true],
    ['/usr/local/bin/carillon speaker', true],
    ['carillon', true],
    ['/speaker --ml-bindport=7946', false],
    ['python3 carillonette.py', false],
  ])('recognises whether %s is Carillon: %s', (command, ours) => expect(isOurs(command)).toBe(ours))

  it('passes for a fully reachable member', () => {
    const findings = checkReach(member, { datagram: true, stream: { state: 'answered' }, back: true })
    expect(findings.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok'])
  })

  it.each([
    [{ datagram: false, stream: { state: 'answered' }, back: undefined }, 'UDP', /open UDP port 7946/],
    [
      { datagram: true, stream: { state: 'unreachable', code: 'ETIMEDOUT' }, back: true },
      'TCP',
      /open TCP port 7946/,
    ],
    [
      { datagram: false, stream: { state: 'unreachable', code: 'ECONNREFUSED' }, back: undefined },
      'TCP',
      /start a speaker/,
    ],
    [
      { datagram: false, stream: { state: 'refused', why: 'no keys' }, back: undefined },
      'TCP',
      /--gossip-key-file/,
    ],
    [{ datagram: true, stream: { state: 'silent' }, back: true }, 'TCP', /which process listens/],
    [
      { datagram: true, stream: { state: 'answered' }, back: false },
      'back',
      /allow incoming UDP port \d+ on this host/,
    ],
  ] as const)('reports %j as an error of %s', (reach, subject, advice) => {
    const wrong = checkReach(member, reach).find(finding => finding.subject === `10.0.0.2:7946 ${subject}`)
    expect(wrong).toMatchObject({ result: 'error', advice: expect.stringMatching(advice) })
  })

  it('reads the join targets from a command line', () => {
    const words = 'node carillon run --gossip-join node-b --node a --gossip-join=10.0.0.3:7947'.split(' ')
    expect(flagValuesIn([...words, ''], '--gossip-join')).toEqual(['node-b', '10.0.0.3:7947'])
  })

  it('finds the sockets of a port in the tables of /proc', () => {
    const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:1F0A 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1
   1: 0100007F:1F0A 0200007F:C001 01 00000000:00000000 00:00000000 00000000     0        0 4712 1
   2: 00000000:0050 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4713 1
`
    expect(inodesOf(table, 7946)).toEqual(['4711'])
    expect(inodesOf('', 7946)).toEqual([])
  })

  it('ignores loopback sockets when looking from outside', () => {
    const sockets = {
      '0100007F': 'loopback',
      '0000000000000000FFFF00000100007F': 'mapped',
      '00000000000000000000000001000000': 'loopback6',
      '00000000': 'any',
      '00000000000000000000000000000000': 'any6',
      '0100000A': 'own',
    }
    const table = Object.entries(sockets)
      .map(([address, name], i) => `${i}: ${address}:0050 00000000:0000 0A 0:0 00:0 0 0 0 ${name} 1`)
      .join('\n')
    expect(inodesOf(table, 80)).toHaveLength(6)
    expect(inodesOf(table, 80, 'outside')).toEqual(['any', 'any6', 'own'])
  })
})

describe('strict ARP', () => {
  const none = { ipvs: false, ignore: 0, announce: 0, configured: [] }

  it('ignores the settings without IPVS', () => {
    expect(checkStrictArp(none)).toMatchObject([{ result: 'ok' }])
  })

  it('requires strict settings with IPVS', () => {
    expect(checkStrictArp({ ...none, ipvs: true })).toMatchObject([
      { result: 'error', advice: expect.stringContaining('strictARP: true') },
    ])
    expect(checkStrictArp({ ...none, ipvs: true, ignore: 1, announce: 1 })).toMatchObject([
      { result: 'error' },
    ])
    expect(checkStrictArp({ ...none, ipvs: true, ignore: 1, announce: 2 })).toMatchObject([{ result: 'ok' }])
    expect(checkStrictArp({ ...none, ipvs: true, ignore: undefined })).toMatchObject([{ result: 'skipped' }])
  })

  it('warns about an address that is configured on a local interface', () => {
    const on = (name: string, ignore: number): Record<string, string> =>
      results(checkStrictArp({ ...none, ignore, configured: [{ address: '10.0.0.9', interface: name }] }))
    expect(on('eth0', 0)['10.0.0.9']).toBe('warning')
    expect(on('eth0', 1)['10.0.0.9']).toBe('warning')
    expect(on('lo', 0)['10.0.0.9']).toBe('warning')
    expect(on('lo', 1)['10.0.0.9']).toBeUndefined()
  })

  it('does not advise removing a node IP', () => {
    const own = { address: '10.0.0.9', interface: 'eth0', node: 'work1' }
    const [, found] = checkStrictArp({ ...none, configured: [own] })
    expect(found?.message).toContain('node IP of work1')
    expect(found?.advice).toContain('assign another address to the Service')
    expect(found?.advice).not.toContain('remove it from the interface')
  })
})

describe('responders', () => {
  const station = (mac: string): { mac: string; interface: string } => ({ mac, interface: 'eth0' })
  const [a, b] = [station('02:00:00:00:00:0a'), station('02:00:00:00:00:0b')]

  it.each([
    ['owned by this node, no other reply', { own: true, responders: [] }, 'ok', /no other device/],
    [
      'our own, another answers',
      { own: true, responders: [b] },
      'error',
      /02:00:00:00:00:0b on eth0 answers, too/,
    ],
    ["another node's", { own: false, owner: 'node-b', responders: [b] }, 'ok', /should be node-b/],
    [
      "another node's, silent",
      { own: false, owner: 'node-b', responders: [] },
      'warning',
      /though node-b should/,
    ],
    ['two answer', { own: false, responders: [a, b] }, 'error', /2 devices .*0a on eth0, .*0b on eth0/],
    [
      'on two interfaces of one',
      { own: false, responders: [a, { ...a, interface: 'eth1' }] },
      'ok',
      /answers/,
    ],
    ['no owner and no reply', { own: false, responders: [] }, 'ok', /no device answers/],
    [
      'cannot be probed',
      { own: false, responders: [], skipReason: 'no interface' },
      'skipped',
      /no interface/,
    ],
  ] as const)('%s', (_, answers, result, message) => {
    const finding = checkResponders({ address: '10.0.0.9', ...answers })
    expect(finding).toMatchObject({ result, message: expect.stringMatching(message) })
  })
})

describe('BGP', () => {
  const checked = (probe: ProbedPeer['probe'], more: Partial<ProbedPeer> = {}): Finding =>
    checkPeer({ peer: 'tor', at: '10.0.0.1:179', as: 64513, ttl: 1, signed: false, probe, ...more })

  it.each([
    [{ came: 'open', as: 64513, routerId: '10.0.0.1' }, 'ok', /AS 64513, router id 10\.0\.0\.1/],
    [{ came: 'open', as: 64514, routerId: '10.0.0.1' }, 'error', /in AS 64514, but spec\.peerASN is 64513/],
    [{ came: 'nothing' }, 'ok', /waits/],
    [{ came: 'closed' }, 'warning', /closes it at once/],
    [{ came: 'notification', code: 6, subcode: 5 }, 'warning', /NOTIFICATION 6\/5/],
    [{ came: 'noise' }, 'error', /does not speak BGP/],
    [{ came: 'error', code: 'ECONNREFUSED' }, 'error', /connection refused/],
    [{ came: 'error', code: 'ETIMEDOUT' }, 'error', /connection timed out/],
    [{ came: 'error', code: 'EWEIRD' }, 'error', /EWEIRD/],
  ] as const)('%j is %s', (probe, result, message) => {
    expect(checked(probe)).toMatchObject({ result, message: expect.stringMatching(message) })
  })

  it('adapts the advice to the password and the TTL', () => {
    const late = { came: 'error', code: 'ETIMEDOUT' } as const
    expect(checked(late).advice).toMatch(/spec\.passwordSecret.*ebgpMultiHop/)
    expect(checked(late, { signed: true, ttl: 255 }).advice).toMatch(/a password mismatch/)
    expect(checked(late, { ttl: 255 }).advice).not.toContain('ebgpMultiHop')
  })

  it("uses the running speaker's session instead of a probe, unless it is inconclusive", () => {
    const session = (state: string, more: object = {}): SessionDocument =>
      ({ peer: 'tor', state, ...more }) as unknown as SessionDocument
    expect(checkSession(session('Established'))).toMatchObject({ result: 'ok' })
    const established = (internal: boolean): Finding | undefined =>
      checkSession(session('Established', { negotiated: { internal } }))
    expect(established(false)).toMatchObject({
      result: 'ok',
      advice: expect.stringMatching(/requires-policy/),
    })
    expect(established(true)).toMatchObject({ result: 'ok', advice: null })
    expect(checkSession(session('Established', { bfd: { state: 'down', reason: 'why' } }))).toMatchObject({
      result: 'warning',
      message: expect.stringMatching(/BFD does not protect: why$/),
    })
    expect(checkSession(session('OpenSent'))).toMatchObject({ result: 'ok' })
    const lastError = { code: 'SESSION_TAKEN', message: 'another BGP speaker has the session' }
    expect(checkSession(session('Active', { lastError }))).toMatchObject({
      result: 'error',
      message: lastError.message,
      advice: expect.stringContaining('spec.sourceAddress'),
    })
    expect(checkSession(session('Idle', { waiting: 'for the peer' }))).toMatchObject({ result: 'skipped' })
    const failed = (code: string): Finding | undefined =>
      checkSession(session('Active', { waiting: 'next attempt in 5 s', lastError: { code, message: 'why' } }))
    expect(failed('PEER_UNREACHABLE')).toBeUndefined()
    expect(failed('WRONG_PEER_AS')).toMatchObject({ result: 'error', message: 'why' })
  })
})

describe('clock', () => {
  it('passes if it is synchronised and steady', () => {
    const findings = checkClock({ synchronised: { yes: true, by: 'chronyc' }, driftMs: 2 })
    expect(findings.map(({ result }) => result)).toEqual(['ok', 'ok'])
  })

  it('warns if it is not synchronised, or jumps in either direction', () => {
    expect(results(checkClock({ synchronised: { yes: false, by: 'timedatectl' }, driftMs: 900 }))).toEqual({
      synchronised: 'warning',
      jumps: 'warning',
    })
    expect(results(checkClock({ synchronised: undefined, driftMs: -900 }))).toEqual({
      synchronised: 'skipped',
      jumps: 'warning',
    })
  })
})

describe('ServiceLB of K3s', () => {
  it('warns with advice while its DaemonSets exist', () => {
    const advice = 'switch it off'
    expect(checkServiceLB({ daemonSets: ['kube-system/svclb-web-1'], advice })).toMatchObject({
      result: 'warning',
      message: expect.stringContaining('kube-system/svclb-web-1'),
      advice,
    })
    expect(checkServiceLB({ daemonSets: [], advice }).result).toBe('ok')
    expect(checkServiceLB({ unknown: 'may not read them' })).toMatchObject({
      result: 'skipped',
      message: 'unknown: may not read them',
    })
  })
})

describe('firewall', () => {
  const chain = (name: string, hook: string, policy: string, rule = ''): string =>
    `table ip filter {\n\tchain ${name} {\n\t\ttype filter hook ${hook} priority filter; policy ${policy};\n\t\t${rule}\n\t}\n}\n`
  const own = 'table inet carillon {\n\tchain asked {\n\t}\n}\n'
  const check = (rules: string): Record<string, string> => results(checkFirewall({ rules, gossipPort: 7946 }))

  it('warns until the gossip port is open', () => {
    expect(check(chain('INPUT', 'input', 'accept'))).toEqual({ 'port 7946': 'ok' })
    expect(check(chain('INPUT', 'input', 'drop'))).toEqual({ 'port 7946': 'warning' })
    const open = (protocol: string): string => `${protocol} dport 7946 counter packets 0 bytes 0 accept`
    const findings = checkFirewall({ rules: chain('INPUT', 'input', 'drop', open('tcp')), gossipPort: 7946 })
    expect(findings).toMatchObject([
      { result: 'warning', message: expect.stringMatching(/ drops UDP: other nodes may not reach/) },
    ])
    expect(check(chain('INPUT', 'input', 'drop', open('th')))).toEqual({ 'port 7946': 'ok' })
  })

  it('warns about dropped forwarding only if Carillon forwards', () => {
    const closed = chain('FORWARD', 'forward', 'drop')
    expect(check(closed)).toEqual({ 'port 7946': 'ok' })
    expect(check(own + closed)).toMatchObject({ forwarding: 'warning' })
    const open = 'ct status dnat counter packets 0 bytes 0 accept'
    expect(check(own + chain('FORWARD', 'forward', 'drop', open))).toMatchObject({ forwarding: 'ok' })
  })

  it('warns about a blocked port that Carillon forwards connections to', () => {
    const near = 'table inet carillon {\n\tset near {\n\t\telements = { 53, 8080 }\n\t}\n}\n'
    const open = 'tcp dport 53 counter packets 0 bytes 0 accept'
    expect(check(near + chain('INPUT', 'input', 'drop', open))).toMatchObject({
      'port 53': 'ok',
      'port 8080': 'warning',
    })
  })

  it('does not require a port to be open that only local DNAT reaches', () => {
    const near = (rule: string): string =>
      `table inet carillon {\n\tset near {\n\t\telements = { 8080 }\n\t}\n\tchain to4-0 {\n\t\t${rule}\n\t}\n}\n`
    const closed = chain('INPUT', 'input', 'drop', 'ct status dnat accept')
    expect(check(near('redirect to :8080') + closed)).toMatchObject({ 'port 8080': 'ok' })
    const endpoint = 'dnat ip to numgen random mod 1 map { 0 : 10.0.0.1 . 8080 }'
    expect(check(near(endpoint) + closed)).toMatchObject({ 'port 8080': 'warning' })
  })

  it('warns if it drops tunnelled egress traffic from other nodes', () => {
    const egress = 'table inet carillon-egress {\n}\n'
    const closed = chain('INPUT', 'input', 'drop') + chain('FORWARD', 'forward', 'drop')
    expect(check(closed)).toEqual({ 'port 7946': 'warning' })
    expect(check(egress + closed)).toMatchObject({ 'port 7948': 'warning', egress: 'warning' })
    const direct = 'table netdev carillon-direct {\n}\n'
    expect(check(direct + closed)).toMatchObject({ 'port 7948': 'warning', 'direct return': 'warning' })
    // The rules of a CNI plugin, and the advised rule.
    for (const accepted of ['ip saddr 10.244.0.0/16', 'iifname "carillon0"']) {
      const open = chain('FORWARD', 'forward', 'drop', `${accepted} counter packets 0 bytes 0 accept`)
      expect(check(egress + open)).toMatchObject({ 'port 7948': 'ok', egress: 'ok' })
    }
  })

  it('is skipped if the rules cannot be read', () => {
    expect(checkFirewall({ rules: undefined, gossipPort: 7946 })).toMatchObject([{ result: 'skipped' }])
  })
})

it('warns if replies leave through a tunnel', () => {
  const way = (address: string, name?: string): ReturnPath => ({
    from: { address, prefixLength: address.includes(':') ? 64 : 24, scope: 'global', usable: true },
    link: name === undefined ? undefined : ({ name, noArp: name === 'wg0' } as Link),
  })
  expect(checkRoutes([way('10.0.0.1', 'eth0'), way('fd00::1')])).toMatchObject({ result: 'ok' })
  expect(checkRoutes([way('10.0.0.1', 'wg0'), way('fd00::1', 'wg0')])).toMatchObject({
    result: 'warning',
    advice: expect.stringContaining(
      'ip rule add from 10.0.0.0/24 lookup main priority 1000; ip -6 rule add from fd00::/64 lookup main',
    ),
  })
  expect(checkRoutes([way('10.0.0.1')])).toMatchObject({ result: 'skipped' })
})

describe('speaker', () => {
  const status = (more: object): SpeakerStatus =>
    ({ node: 'a', members: [], services: [], ...more }) as unknown as SpeakerStatus

  it('does not warn about a node that is excluded on purpose, such as a control plane node', () => {
    const results = (because: string): readonly string[] => {
      const members = [{ name: 'a', obstacles: [{ because, message: '', advice: '' }] }]
      return checkSpeaker(status({ members })).map(({ result }) => result)
    }
    expect(results('nodeLabeledExcludeBalancers')).toEqual(['ok'])
    expect(results('nodeNetworkUnavailable')).toEqual(['warning'])
  })

  it('includes egress failures and repeatedly removed kernel state in the findings', () => {
    const egress = [{ service: 'default/mail', pods: [], because: 'no packet has come' }]
    const restored = [
      { what: 'the rules', by: 'nft', times: 1, at: '' },
      { what: 'the routes', by: 'systemd-networkd', times: 4, at: '' },
    ]
    expect(
      checkSpeaker(status({ egress, restored })).map(({ result, message }) => `${result} ${message}`),
    ).toEqual([
      expect.stringMatching(/^ok/),
      'warning no packet has come',
      'warning systemd-networkd has removed the routes 4 times; Carillon restored them each time',
    ])
  })
})
