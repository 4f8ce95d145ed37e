import type { VipVerdict } from '@carillon/core'
import { emptySnapshot, type Plan, type Snapshot } from '@carillon/model'
import { expect, it } from 'vitest'
import { problemGroups } from '../verdict-lines.ts'
import { findAlerts } from './alerts.ts'
import { serviceVerdicts } from './service-verdicts.ts'

const address = '192.0.2.1'
const keys = ['default/dns', 'default/web']
const metadataOf = (name: string) => ({
  namespace: 'default',
  name,
  labels: { 'kubernetes.io/service-name': name },
})

/** Two Services share an IP, and only `web` has a Pod. */
const snapshot = {
  ...emptySnapshot,
  services: ['dns', 'web'].map(name => ({ metadata: metadataOf(name), spec: { ports: [] } })),
  endpointSlices: [{ metadata: metadataOf('web'), endpoints: [{ conditions: {} }] }],
} as unknown as Snapshot
const plan = {
  nodes: new Map(),
  addresses: new Map([[address, { services: keys }]]),
  services: new Map(keys.map(key => [key, { key, state: 'assigned', addresses: [address], protocols: [] }])),
} as unknown as Plan

const withVip = (state: VipVerdict['state']) =>
  serviceVerdicts(plan, snapshot, new Map([[address, { state, nodes: ['a'], message: '', advice: '' }]]))

it('the dashboard shows an error for a Service without endpoints on an IP that serves another Service', () => {
  const alerts = findAlerts({
    node: 'a',
    members: [],
    problems: [],
    source: undefined,
    pending: [],
    servicesOf: () => keys,
    vipProblems: problemGroups(withVip('serving')),
    nodes: [],
    sessions: [],
    pools: [],
  })
  expect(alerts).toMatchObject([
    { severity: 'error', title: 'default/dns is down', detail: expect.stringContaining('no ready endpoint') },
  ])
})

it('a Service has no verdict of its own while its VIP is down', () => {
  expect(withVip('down')).toEqual([])
})
