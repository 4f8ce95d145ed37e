import type { Problem } from '@carillon/model'
import { noMetrics } from '@carillon/runtime'
import { RecordingLogger } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ConfigTracker } from './config-tracker.ts'

it('logs new errors once, each with its location in the manifests', () => {
  const log = new RecordingLogger()
  const place = { file: 'pool.yaml', line: 7, column: 5 }
  const tracker = new ConfigTracker(log, noMetrics, problems =>
    problems.map(problem => ({ ...problem, place })),
  )
  const error: Problem = {
    severity: 'error',
    kind: 'IPAddressPool',
    name: 'lan',
    field: 'spec.addresses[0]',
    message: 'is no address block',
    code: 'badValue',
  }
  const config = { pools: [], peers: [], bfdProfiles: new Map() }
  for (let i = 0; i < 2; i++) tracker.update(config, [error])
  const logged = log.lines.filter(({ level }) => level === 'error')
  expect(logged).toMatchObject([{ fields: { errors: [{ code: 'badValue', place }], count: 1 } }])
})
