import { expect, it } from 'vitest'
import { Printer } from '../terminal.ts'
import { type Finding, findingsOf } from './finding.ts'
import { checkGateways } from './gateway.ts'
import { checkPort } from './gossip.ts'
import { printReport } from './report.ts'
import { checkSpeaker } from './speaker.ts'

const healthy = [
  findingsOf('speaker')('', 'ok', 'eligible'),
  findingsOf('clock')('', 'ok', 'synchronised'),
  findingsOf('bgp')('', 'skipped', 'no peers'),
]

function report(findings: readonly Finding[], all = false, absence?: string): string {
  const lines: string[] = []
  printReport(
    findings,
    all,
    new Printer({ print: text => lines.push(text), warn() {}, colour: false }),
    absence,
  )
  return lines.join('\n').replace(/ +/g, ' ')
}

it('shows the speaker and a summary on a healthy host, and the rest with --all', () => {
  expect(report(healthy)).toBe(`RESULT CHECK SUBJECT MESSAGE
ok speaker - eligible

Found no problems; 2 checks passed, 1 skipped. Add --all to list every check.`)
  expect(report(healthy, true)).toContain('ok clock - synchronised\nskipped bgp - no peers')
})

it('counts problems, and names Docker Swarm on the gossip port', () => {
  const holder = { state: 'held', pid: 7, command: '/usr/bin/dockerd -H fd://' } as const
  const text = report([
    ...healthy,
    ...checkGateways([]),
    checkPort({ address: '0.0.0.0', port: 7946 }, 'TCP', holder),
  ])
  expect(text).toContain(
    'Docker Swarm needs this port: use another port on every node, in --gossip-bind and --gossip-join',
  )
  expect(text).toContain('Found 1 error and 1 warning; 2 checks passed')
})

it('does not call a host without a speaker healthy', () => {
  const text = report(checkSpeaker(undefined), false, 'No speaker runs')
  expect(text).toContain('No speaker runs, so its VIPs, health checks and hooks were not checked.')
  expect(text).not.toContain('no problems')
})

it.each([
  [['192.0.2.1'], ['192.0.2.9'], 0],
  [['192.0.2.1'], ['192.0.2.9', '2001:db8::9'], 1],
  [['192.0.2.1', 'fe80::1'], ['2001:db8::9'], 0],
])(
  'with the gateways %j and the VIPs %j, warns %i times of a missing IPv6 gateway',
  (addresses, vips, times) => {
    const gateways = addresses.map(address => ({ address, link: 'eth0', answers: true }))
    const warnings = checkGateways(gateways, vips).filter(({ result }) => result === 'warning')
    expect(warnings.map(({ message }) => message.split(':')[0])).toEqual(
      Array(times).fill('no IPv6 default gateway'),
    )
  },
)

it('prints the hint of a check that passes', () => {
  const text = report([...healthy, findingsOf('bgp')('tor', 'ok', 'has a session', 'set a policy')])
  expect(text).toContain('If traffic still does not arrive:\nset a policy')
  expect(text).not.toContain('has a session')
})

it.each([
  ['down', [['error', '192.0.2.1 is down: every check fails']]],
  ['serving', [['error', 'has the lowest priority']]],
])('reports a failing check once while the VIP is %s', (state, expected) => {
  const address = '192.0.2.1'
  const obstacle = {
    because: 'cannotAnnounce',
    addresses: `${address}-${address}`,
    healthCheck: 'refused',
    message: 'has the lowest priority',
  }
  const verdict = { address, state, cause: 'healthCheck', message: 'every check fails' }
  const status = {
    node: 'a',
    members: [{ name: 'a', obstacles: [obstacle] }],
    services: [{ addresses: [address], verdicts: [verdict] }],
  }
  expect(checkSpeaker(status as never).map(({ result, message }) => [result, message])).toEqual(expected)
})
