import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { elect } from '@carillon/runtime/election'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { builtImages, KubernetesCluster } from '../../support/cluster/cluster.ts'
import { buildExampleImage } from '../../support/cluster/example-image.ts'
import { longestGapWhile } from '../../support/cluster/gaps.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'

const example = fileURLToPath(new URL('../../../examples/custom-controller/', import.meta.url))
const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl', 'arping', 'ss']
const namespace = ['--namespace', 'floating-ip']
const server = `require('node:http').createServer((_, response) => response.end(process.argv[1])).listen(8080)`
/** Generous, because other clusters share the CPU. The measured gaps are printed. */
const maxGapMs = 10_000

const nodes = ['n1', 'n2', 'n3']
const winner = (address: string, candidates: readonly string[]): string | undefined =>
  elect(
    address,
    candidates.map(node => ({ node })),
  )
const pool = Array.from({ length: 40 }, (_, i) => `10.89.0.${200 + i}`)
/** One IP for each node, so that the failure of any node causes a failover. */
const addresses = nodes.map(node => pool.find(address => winner(address, nodes) === node) ?? '')
const urlOf = (address: string): string => `http://${address}:8080/`

describeLab('the custom-controller example as a DaemonSet', programs, () => {
  let cluster: KubernetesCluster
  let folder: string | undefined
  const nodesByMac = new Map<string, string>()

  /** The nodes that answer the client's ARP request. */
  async function arpResponders(address: string): Promise<readonly string[]> {
    // -b keeps broadcasting. Without a count, arping waits for further replies.
    const { stdout } = await cluster.net.exec('client', 'arping', ['-b', '-w', '1', '-I', 'eth0', address])
    const macs = [...stdout.toLowerCase().matchAll(/\[([\da-f:]{17})\]/g)].map(([, mac = '']) => mac)
    return [...new Set(macs.map(mac => nodesByMac.get(mac) ?? mac))].sort()
  }
  const httpResponder = async (address: string): Promise<string> =>
    (await cluster.net.exec('client', 'curl', ['--silent', '--max-time', '1', urlOf(address)])).stdout

  /** Waits until, for each IP, only the elected one of the eligible nodes answers ARP and HTTP. */
  async function expectAnswers(eligible: readonly string[]): Promise<void> {
    const responders = async (address: string): Promise<string> =>
      `ARP ${await arpResponders(address)}, HTTP ${await httpResponder(address)}`
    const expected = addresses
      .map(address => winner(address, eligible))
      .map(node => `ARP ${node}, HTTP ${node}`)
    await eventually(
      `the responders ${JSON.stringify(expected)}`,
      () => Promise.all(addresses.map(responders)),
      actual => actual.join() === expected.join(),
    )
  }

  /** Like `expectAnswers`, and each status names that node. */
  async function expectOwners(eligible: readonly string[]): Promise<void> {
    await expectAnswers(eligible)
    const expected = addresses.map(address => winner(address, eligible)).join(' ')
    await eventually(
      `the statuses to name ${expected}`,
      () => cluster.kubectl('get', 'floatingips', '-o', 'jsonpath={.items[*].status.node}').catch(String),
      actual => actual === expected,
    )
  }

  /** The PID of a program or a Node script on a node, by its file name. */
  async function pidOf(node: string, program: string): Promise<number | undefined> {
    return (await cluster.net.processes(node)).find(pid => {
      try {
        const [command = '', script = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
        return (command === 'node' ? script : command).endsWith(`/${program}`)
      } catch {
        // The process has exited.
        return false
      }
    })
  }
  async function signal(node: string, program: string, name: NodeJS.Signals): Promise<number> {
    const pid = await eventually(`${program} on ${node}`, () => pidOf(node, program))
    process.kill(pid, name)
    return pid
  }
  async function whilePaused(node: string, program: string, body: () => Promise<void>): Promise<void> {
    const pid = await signal(node, program, 'SIGSTOP')
    // The parent, nsenter, stops itself when its child stops, and would then block the node's teardown.
    const parent = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
    try {
      await body()
    } finally {
      for (const stopped of [pid, parent]) process.kill(stopped, 'SIGCONT')
    }
  }

  /** Runs a failure and its repair. Checks that the IPs and statuses return to their nodes, and that the client had no long gap. */
  async function expectReachable(event: string, failAndRepair: () => Promise<void>): Promise<void> {
    const gapMs = await longestGapWhile(cluster.net, addresses.map(urlOf), async () => {
      await failAndRepair()
      await expectOwners(nodes)
    })
    process.stdout.write(`${event}: the longest gap at the client was ${gapMs} ms\n`)
    expect(gapMs).toBeLessThan(maxGapMs)
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-example-'))
    const [base = '', ...others] = builtImages()
    const name = 'docker.io/library/floating-ip-controller:1'
    const image = await buildExampleImage({ example, name, base, folder })
    cluster = await KubernetesCluster.start(['iptables', 'nftables', 'iptables'], {
      images: [image, ...others],
    })
    for (const node of nodes) {
      cluster.run(node, execPath, '-e', server, node)
      const [link] = JSON.parse(await cluster.net.ipIn(node, '-j', 'link', 'show', 'eth0'))
      nodesByMac.set(link.address, node)
    }
  })
  beforeEach(({ onTestFailed }) =>
    onTestFailed(async () => {
      const logs = ['logs', '--selector', 'app=floating-ip-controller', '--prefix', '--tail=40']
      for (const words of [['get', 'pods', '-o', 'wide'], logs])
        process.stderr.write(
          await cluster.kubectl(...words, ...namespace, '--request-timeout=10s').catch(String),
        )
    }),
  )
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  })

  it('installs from its manifests, and each status names the node that answers', async () => {
    await cluster.kubectl('apply', '-f', join(example, 'crd.yaml'), '-f', join(example, 'deploy.yaml'))
    const key = `--from-literal=key=${randomBytes(32).toString('base64')}`
    await cluster.kubectl('create', 'secret', 'generic', 'gossip', key, ...namespace)
    const objects = addresses.map((address, i) => ({
      apiVersion: 'example.org/v1',
      kind: 'FloatingIP',
      metadata: { name: `ip-${i}` },
      spec: { address },
    }))
    await eventually('the CRD to be served', () => cluster.apply(...objects).catch(() => undefined))
    await expectOwners(nodes)
  })

  it('fails over when the owner is killed, and back when the container has restarted', () =>
    expectReachable('owner killed', () =>
      // A running kubelet could restart the container before the failover is observed.
      whilePaused('n2', 'kubelet', async () => {
        await signal('n2', 'controller.js', 'SIGKILL')
        await expectOwners(['n1', 'n3'])
      }),
    ))

  it('fails over when the cable of the owner is pulled, and back when it is restored', () =>
    expectReachable('cable pulled and restored', async () => {
      await cluster.cut('n2', true)
      await expectOwners(['n1', 'n3']).finally(() => cluster.cut('n2', false))
    }))

  it('stays reachable during a partition, and returns to one owner afterwards', () =>
    expectReachable('partition', async () => {
      await cluster.partition(true)
      try {
        for (const address of addresses)
          await eventually(
            `every node to announce ${address}`,
            () => arpResponders(address),
            responders => responders.length === nodes.length,
          )
        // Only n1 reaches the API server, so two statuses need a correction afterwards.
        await eventually(
          'n1 to write its name into every status',
          () => cluster.kubectl('get', 'floatingips', '-o', 'jsonpath={.items[*].status.node}'),
          owners => owners === 'n1 n1 n1',
        )
      } finally {
        await cluster.partition(false)
      }
    }))

  it('keeps the IPs on the other nodes when the owner restarts during an API server outage', () =>
    expectReachable('owner restarted while the API server is down', () =>
      whilePaused('n1', 'kube-apiserver', async () => {
        const killed = await signal('n3', 'controller.js', 'SIGKILL')
        await eventually('the new container to wait for the API server', async () => {
          const pid = await pidOf('n3', 'controller.js')
          const { stdout } = await cluster.net.exec('n3', 'ss', ['-tnp', 'dport', '=', ':443'])
          return (pid !== killed && stdout.includes(`pid=${pid},`)) || undefined
        })
        // Time in which a node without addresses would join and win the election.
        await pause(3000)
        await expectAnswers(['n1', 'n2'])
      }),
    ))
})
