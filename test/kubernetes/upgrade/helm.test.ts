import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import { configuration, webServers, webService } from '../../support/cluster/objects.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'

const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'nft']
const chart = fileURLToPath(new URL('../../../deploy/helm/carillon', import.meta.url))
const system = ['--namespace', 'metallb-system']
const wait = [...system, '--wait', '--wait-for-jobs', '--timeout', '150s']
const vip = '10.89.0.200'
/** The limit that docs/kubernetes/install.md recommends. */
const memory = 'speaker.resources.limits.memory=256Mi'
const release = (lastAddress: string): readonly string[] => [
  ...['carillon', chart, ...wait],
  ...['--set', `speaker.directReturn=all,${memory},ipAddressPools.lan.addresses={${vip}-${lastAddress}}`],
]

describeLab('a Helm release with DSR', programs, () => {
  let cluster: KubernetesCluster
  const field = (path: string, ...object: string[]) =>
    cluster.kubectl('get', ...object, '-o', `jsonpath={${path}}`)
  const rolledOut = () =>
    cluster.kubectl('rollout', 'status', 'daemonset/carillon-speaker', ...system, '--timeout=100s')

  beforeAll(async () => {
    cluster = await KubernetesCluster.start(['iptables', 'nftables', 'iptables'])
    await cluster.apply(webServers, webService('web', {}, { ipFamilyPolicy: 'SingleStack' }))
    await cluster.helm3('install', ...release('10.89.0.203'), '--create-namespace')
    await rolledOut()
    await cluster.kubectl('rollout', 'status', 'daemonset/web', '--timeout=55s')
    await cluster.ownerOfService('web')
    // The Service would move to this pool if its own were deleted.
    const spare = configuration('IPAddressPool', 'spare', { addresses: ['10.89.0.160/30'] })
    await eventually('the webhooks to admit a pool', () => cluster.apply(spare).catch(() => undefined))
  })
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  it('has no finding in doctor, which fits into the memory limit', async () => {
    for (const node of cluster.nodes) {
      const { findings } = JSON.parse(await cluster.carillon(node, 'doctor', '--json'))
      // Some kernels deny real-time priority to containers, which doctor rightly reports.
      const isProblem = ({ subject, result }: Record<string, string>) =>
        subject !== 'real-time priority' && result !== 'ok' && result !== 'skipped'
      expect(findings.filter(isProblem)).toEqual([])
    }
    expect(await field('..restartCount', 'pods', ...system, '--selector', 'component=speaker')).toBe('0 0 0')
  })

  it.for(['helm3', 'helm'] as const)(
    'keeps the IP and loses no connection through an upgrade and a rollback by %s',
    { timeout: 600_000 },
    async helm => {
      using clients = await SteadyClients.start(cluster.net, { router: vip })
      const steps = [
        ['10.89.0.207', 'upgrade', ...release('10.89.0.207'), '--set', 'logLevel=warn'],
        ['10.89.0.203', 'rollback', 'carillon', '1', ...wait],
      ]
      for (const [lastAddress, ...args] of steps) {
        await cluster[helm](...args)
        await rolledOut()
        await clients.waitForRetransmissions()
        await clients.expectNoLoss(`after the ${args[0]}`)
        expect(await field('..ingress[*].ip', 'service/web')).toBe(vip)
        expect(await field('.spec.addresses[*]', 'ipaddresspool/lan', ...system)).toBe(
          `${vip}-${lastAddress}`,
        )
      }
    },
  )
})
