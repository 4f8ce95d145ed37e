import { expect, it } from 'vitest'
import type { AddressFault } from '../../fault-message.ts'
import { type NodeFindings, type VipFindings, verdictOf } from './vip-verdict.ts'

const node = (name: string, fields: Partial<NodeFindings> = {}): NodeFindings => ({
  node: name,
  failingCheck: undefined,
  hasLinkProblem: false,
  outcome: { state: 'announced', message: '' },
  ...fields,
})
const fault = (code: AddressFault['code'], name = 'a'): AddressFault => ({
  address: '192.0.2.1',
  code,
  node: name,
  message: code,
  advice: '',
  foundBy: name,
  since: '',
})
const healthy: VipFindings = {
  announcers: [node('a')],
  standby: node('b', { outcome: undefined }),
  unhealthy: [],
  unannounced: undefined,
  faults: [],
  isolation: undefined,
  advice: { announcementFailed: '', isolated: '', notReported: '' },
}
const noSession = { outcome: { state: 'failed', message: 'no session' } } as const

it.each<[string, Partial<VipFindings>, string]>([
  ['a healthy pair', {}, 'serving'],
  ['a single node', { standby: undefined }, 'noStandby lastNode, last a'],
  ['an unhealthy standby', { standby: node('b', { failingCheck: '' }) }, 'noStandby lastNode, last a'],
  [
    'a standby without a link',
    { standby: node('b', { hasLinkProblem: true }) },
    'noStandby lastNode, last a',
  ],
  [
    'an owner that only suspects itself',
    { announcers: [node('a', { failingCheck: 'it has lost the API server, wh' })] },
    'degraded healthCheck',
  ],
  ['an unhealthy owner', { announcers: [node('a', { failingCheck: '' })] }, 'down healthCheck'],
  [
    'an owner of an older version',
    { announcers: [node('a', { outcome: undefined })] },
    'unknown notReported',
  ],
  ['an owner that is silent for one peer', { faults: [fault('silent')] }, 'unknown unreachable'],
  [
    'an owner whose silence is confirmed',
    { faults: [fault('silent')], announcers: [node('a', { hasLinkProblem: true })] },
    'down unreachable',
  ],
  ['a silent former owner', { faults: [fault('silent', 'b')] }, 'serving'],
  ['a duplicate IP', { faults: [fault('conflict')] }, 'degraded conflict'],
  ['a failing hook', { faults: [fault('hook')] }, 'degraded hook'],
  ['two routes', { announcers: [node('a'), node('b')], standby: undefined }, 'serving'],
  [
    'one of two routes',
    { announcers: [node('a', noSession), node('b')], standby: undefined },
    'degraded announcementFailed, last b',
  ],
  [
    'layer 2 without its route',
    { announcers: [node('a', { outcome: { ...noSession.outcome, isPartial: true } })] },
    'degraded announcementFailed',
  ],
  ['no route', { announcers: [node('a', noSession)], standby: undefined }, 'down announcementFailed'],
  [
    'no eligible node',
    { announcers: [], unannounced: { because: 'notAlive', message: '', advice: '' } },
    'down noEligibleNode',
  ],
  ['an isolated observer', { isolation: 'cut off' }, 'unknown isolated'],
])('%s', (_, findings, expected) => {
  const { state, cause = '', lastNode } = verdictOf({ ...healthy, ...findings })
  expect(`${state} ${cause}${lastNode ? `, last ${lastNode.node}` : ''}`.trim()).toBe(expected)
})
