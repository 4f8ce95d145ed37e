import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, inject, it, onTestFinished } from 'vitest'
import { Api } from '../../support/api-server/api.ts'
import { startCluster } from '../../support/api-server/cluster.ts'
import { startRealCluster } from '../../support/api-server/real-cluster.ts'

it("the guide's authentication config allows anonymous access to /readyz only", async context => {
  await using shared = await startCluster()
  shared.since(32, context)
  const guide = readFileSync(new URL('../../../docs/kubernetes/control-plane.md', import.meta.url), 'utf8')
  const [, text = ''] = /```yaml\n( *apiVersion: apiserver\.config\.k8s\.io.*?)```/s.exec(guide) ?? []
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'authentication.yaml')
  writeFileSync(file, text.replaceAll(/^ {2}/gm, ''))
  const programs = inject('realCluster')?.folder ?? ''
  const cluster = await startRealCluster(programs, ['10.96.0.0/16'], [`--authentication-config=${file}`])
  onTestFinished(cluster.stop)
  const { token: _, ...access } = cluster.access
  const api = new Api(access)
  const codes = await Promise.all(
    ['/readyz', '/livez', '/api'].map(async path => (await api.request('GET', path)).code),
  )
  expect(codes).toEqual([200, 401, 401])
})
