import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import { served } from '../../support/api-server/define.ts'
import { installedDefinitions } from '../../support/api-server/kube-fixture.ts'
import { Kubectl, parseTable } from '../../support/api-server/kubectl.ts'
import { eventually } from '../../support/eventually.ts'
import { missing } from '../../support/missing.ts'

const crds = fileURLToPath(new URL('../../../deploy/crds', import.meta.url))

const pool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: first }
spec: { addresses: [192.0.2.0/24] }
`

describe('kubectl', () => {
  const why = missing('kubectl')
  let cluster: Cluster
  let kubectl: Kubectl

  beforeAll(async () => {
    if (why !== undefined) return
    cluster = await startCluster()
    kubectl = new Kubectl(cluster.kubeconfig(), await cluster.namespace())
    // Kubernetes 1.22 does not know the field for validation rules, so kubectl's client-side validation would
    // reject the CRDs.
    await kubectl.must(['apply', '--validate=false', '-f', crds])
    for (const definition of installedDefinitions()) await served(cluster.api, definition)
  })
  beforeEach(context => context.skip(why !== undefined, why))
  afterAll(async () => {
    kubectl?.[Symbol.dispose]()
    await cluster?.[Symbol.asyncDispose]()
  })

  it("reapplying Carillon's CRDs changes nothing", async context => {
    cluster.since(25, context)
    const lines = (await kubectl.must(['apply', '--validate=false', '-f', crds])).trimEnd().split('\n')
    expect(lines).toHaveLength(readdirSync(crds).filter(name => name.endsWith('.yaml')).length)
    for (const line of lines)
      expect(line).toMatch(/^customresourcedefinition\.apiextensions\.k8s\.io\/\S+ unchanged$/)
  })

  it('prints an IPAddressPool with its printer columns', async () => {
    expect(await kubectl.must(['apply', '-f', '-'], pool)).toBe('ipaddresspool.metallb.io/first created\n')
    expect(parseTable(await kubectl.must(['get', 'ipaddresspools']))).toEqual([
      { NAME: 'first', 'AUTO ASSIGN': 'true', 'AVOID BUGGY IPS': 'false', ADDRESSES: '["192.0.2.0/24"]' },
    ])
    expect(await kubectl.must(['describe', 'ipaddresspool', 'first'])).toContain('192.0.2.0/24')
  })

  it('rejects an object that violates the schema, and names the field', async context => {
    cluster.since(25, context)
    const { code, err } = await kubectl.run(['apply', '-f', '-'], pool.replace('addresses:', 'adresses:'))
    expect(code).toBe(1)
    expect(err).toContain('adresses')
    const wrong = await kubectl.run(
      ['apply', '--validate=false', '-f', '-'],
      pool.replace('[192.0.2.0/24]', '[1]'),
    )
    expect(wrong.err).toContain('spec.addresses[0]')
  })

  it('explains the fields of an IPAddressPool', async () => {
    // A new CRD appears in the OpenAPI document some time after it is established.
    const { out } = await eventually(
      'the CRD to appear in the OpenAPI document',
      () => kubectl.run(['explain', 'ipaddresspools.spec']),
      ({ code }) => code === 0,
    )
    expect(out).toContain('autoAssign')
    expect(out).toContain('<boolean>')
  })
})
