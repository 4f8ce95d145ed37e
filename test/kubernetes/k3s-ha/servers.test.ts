// This test compiles K3s, which takes ten minutes with an empty Go cache, so it runs only on request:
import { randomBytes } from 'node:crypto'
import { execPath, stdout } from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { agentFolder, K3sCluster, withoutServiceLB } from '../../support/cluster/k3s-cluster.ts'
import { testDrainWithCrashingControllers } from '../../support/cluster/scenarios/broken-controllers.ts'
import { testControllerNodeFailure } from '../../support/cluster/scenarios/dead-controllers.ts'
import { testNodeFailure } from '../../support/cluster/scenarios/dead-node.ts'
import { testEgress } from '../../support/cluster/scenarios/egress.ts'
import { testInstallation } from '../../support/cluster/scenarios/installation.ts'
import { testOpenConnections } from '../../support/cluster/scenarios/open-connections.ts'
import { testAddressesInUse } from '../../support/cluster/scenarios/used-by-others.ts'
import { eventually } from '../../support/eventually.ts'
import { monotonic } from '../../support/lab/arp-watch.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'

const address = '10.89.0.240'
const planes = ['n1', 'n2', 'n3'] as const
const key = '/etc/carillon/gossip.key'
const client = fileURLToPath(new URL('../../support/cluster/readiness.mjs', import.meta.url))
const overlay = fileURLToPath(new URL('../../../deploy/kustomize/overlays/l2-only', import.meta.url))

describeLab(
  'K3s with three servers and embedded etcd',
  ['go', 'kubernetes', 'containerd', '/usr/lib/cni/bridge'],
  () => {
    let cluster: K3sCluster
    beforeAll(async () => {
      cluster = await K3sCluster.on(planes)
    }, 1_200_000)
    afterAll(() => cluster?.[Symbol.asyncDispose]())

    it('servers join the cluster through the control-plane VIP', async () => {
      const { hosts } = cluster
      const all = planes.map(name => cluster.addressOf(name)).join()
      const certificate = `${agentFolder}/client-kube-proxy`
      const shown = ['--check-cert', `${certificate}.crt`, '--check-key', `${certificate}.key`]
      const named = ['--address', address, '--hosts', all, '--gossip-key-file', key]
      const words = [bin, 'control-plane', ...named, ...shown]
      const { stdout: pod } = await cluster.net.exec('client', execPath, words)
      const secret = randomBytes(24).toString('base64')
      for (const name of planes) {
        await hosts.run(name, 'mkdir', ['/etc/carillon'])
        hosts.write(name, key, secret)
        hosts.write(name, `${agentFolder}/pod-manifests/carillon-control-plane.yaml`, pod)
      }
      const [first, ...others] = planes
      await cluster.startServer(first, withoutServiceLB, '--cluster-init', `--tls-san=${address}`)
      await cluster.serves(address)
      for (const name of others)
        await cluster.startServer(
          name,
          withoutServiceLB,
          `--server=https://${address}:6443`,
          `--tls-san=${address}`,
        )
    })

    testInstallation(() => cluster, overlay)
    testNodeFailure(() => cluster)
    testEgress(() => cluster)
    testOpenConnections(() => cluster)
    testAddressesInUse(() => cluster)
    testControllerNodeFailure(() => cluster)
    testDrainWithCrashingControllers(() => cluster, overlay)

    it('the control-plane VIP fails over when K3s is killed or its host is isolated', async () => {
      const failed: number[] = []
      const poller = cluster.net.spawn('client', execPath, [client, `https://${address}:6443/readyz`, '10'])
      if (poller.stdout) createInterface(poller.stdout).on('line', line => failed.push(Number(line)))
      const owner = (): Promise<string> => cluster.hosts.ownerOf(address)
      /** Failing a server while another is still starting would cost etcd its quorum. */
      const allReady = async (): Promise<void> => {
        for (const name of planes)
          await eventually(`the API server of ${name} to be ready`, async () => {
            const at = `--server=https://${cluster.addressOf(name)}:6443`
            return (
              (await cluster.kubectl('get', '--raw', '/readyz', at).catch(() => '')) === 'ok' || undefined
            )
          })
      }
      // An isolated server exits and restarts when it rejoins, so isolation is tested last.
      const faults = {
        'K3s killed': (name: string) => cluster.kill(name),
        'host cut off': (name: string) => cluster.cut(name, true),
      }
      for (const [what, fault] of Object.entries(faults)) {
        await allReady()
        await pause(3000)
        const at = await owner()
        const etcd = await cluster.net.exec(at, 'curl', ['--silent', 'http://127.0.0.1:2381/metrics'])
        const isLeader = etcd.stdout.includes('\netcd_server_is_leader 1\n')
        const from = monotonic()
        await fault(at)
        await eventually(`the VIP to fail over from ${at}`, owner, now => now !== at)
        await pause(2000)
        const ms = Math.round(Math.max(from, ...failed.filter(one => one >= from)) - from)
        stdout.write(`${what}: ${ms} ms until the last connection that failed\n`)
        expect(await owner()).not.toBe(at)
        // If the etcd leader fails, the election takes five seconds in K3s, and no API server is ready
        // meanwhile.
        expect(ms).toBeLessThan(isLeader ? 10_000 : 4000)
        await cluster.cut(at, false)
      }
    })
  },
)
