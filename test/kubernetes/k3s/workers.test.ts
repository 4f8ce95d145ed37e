// This test compiles K3s, which takes ten minutes with an empty Go cache, so it runs only on request:
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll } from 'vitest'
import { K3sCluster, withoutServiceLB } from '../../support/cluster/k3s-cluster.ts'
import { testDrainWithCrashingControllers } from '../../support/cluster/scenarios/broken-controllers.ts'
import { testControllerNodeFailure } from '../../support/cluster/scenarios/dead-controllers.ts'
import { testNodeFailure } from '../../support/cluster/scenarios/dead-node.ts'
import { testEgress } from '../../support/cluster/scenarios/egress.ts'
import { testInstallation } from '../../support/cluster/scenarios/installation.ts'
import { testOpenConnections } from '../../support/cluster/scenarios/open-connections.ts'
import { testAddressesInUse } from '../../support/cluster/scenarios/used-by-others.ts'
import { describeLab } from '../../support/lab/needs.ts'

const overlay = fileURLToPath(new URL('../../../deploy/kustomize/overlays/l2-only', import.meta.url))
const [server, ...workers] = ['n1', 'n2', 'n3'] as const

describeLab(
  'K3s with one server and two workers',
  ['go', 'kubernetes', 'containerd', '/usr/lib/cni/bridge'],
  () => {
    let cluster: K3sCluster
    beforeAll(async () => {
      cluster = await K3sCluster.on([server, ...workers], workers)
      await cluster.startServer(server, withoutServiceLB, '--node-taint=CriticalAddonsOnly=true:NoExecute')
      for (const name of workers) await cluster.startAgent(name)
    }, 1_200_000)
    afterAll(() => cluster?.[Symbol.asyncDispose]())

    testInstallation(() => cluster, overlay)
    testNodeFailure(() => cluster)
    testEgress(() => cluster)
    testOpenConnections(() => cluster)
    testAddressesInUse(() => cluster)
    testControllerNodeFailure(() => cluster)
    testDrainWithCrashingControllers(() => cluster, overlay)
  },
)
