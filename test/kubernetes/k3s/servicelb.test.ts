// This test compiles K3s, which takes ten minutes with an empty Go cache, so it runs only on request:
import { afterAll, beforeAll, expect } from 'vitest'
import { K3sCluster, withoutServiceLB } from '../../support/cluster/k3s-cluster.ts'
import { importKlipperImage } from '../../support/cluster/klipper.ts'
import { webServers } from '../../support/cluster/objects.ts'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { servicePort, testMigrationFromK3s } from '../../support/cluster/scenarios/from-k3s.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'

const [server, ...workers] = ['n1', 'n2', 'n3'] as const
const taint = '--node-taint=CriticalAddonsOnly=true:NoExecute'
const programs = ['go', 'kubernetes', 'containerd', '/usr/lib/cni/bridge', '/usr/lib/cni/portmap']

describeLab('K3s with its own ServiceLB', programs, () => {
  let cluster: K3sCluster
  beforeAll(async () => {
    cluster = await K3sCluster.on([server, ...workers], workers)
    await importKlipperImage(cluster.hosts)
    await cluster.startServer(server, taint)
    for (const name of workers) await cluster.startAgent(name)
    await cluster.apply(webServers)
  }, 1_200_000)
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  testMigrationFromK3s(
    () => cluster,
    () => ({
      // ServiceLB's Pods also run on the server.
      nodes: [server, ...workers],
      serve: service =>
        eventually('ServiceLB to serve on all nodes', async () => {
          const path = 'jsonpath={.status.loadBalancer.ingress[*].ip}'
          const addresses = (await cluster.kubectl('get', 'service', service, '-o', path)).split(' ')
          return addresses.length === 2 * cluster.hosts.names.length || undefined
        }),
      async switchOff() {
        const url = `http://${cluster.addressOf(workers[0])}:${servicePort}/`
        const { answered, failures } = await requestsWhile(cluster.net, 'client', url, async () => {
          await cluster.stop(server)
          await cluster.startServer(server, taint, withoutServiceLB)
        })
        expect(failures).toEqual([])
        expect(answered).toBeGreaterThan(0)
      },
    }),
  )
})
