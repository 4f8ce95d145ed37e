import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { monotonic } from '../../support/lab/arp-watch.ts'
import { AvailabilityLab } from '../../support/lab/availability-lab.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'

const hosts = ['node-a', 'node-b', 'node-c']
const vip = '10.77.0.100'
/** More VIPs, so that some of them belong to hosts that stay connected. */
const others = ['10.77.0.101', '10.77.0.102', '10.77.0.103', '10.77.0.104']
const server = 'require("node:net").createServer(socket => socket.on("error", () => {})).listen(80)'
const client = fileURLToPath(new URL('../../support/lab/connects.mjs', import.meta.url))

describeLab('rejoin after a partition', ['python3'], () => {
  let lab: AvailabilityLab
  let owner = ''
  const lost: number[] = []

  beforeAll(async () => {
    lab = await AvailabilityLab.build('returning', hosts, [vip, ...others], 'eth0')
    await lab.write(
      'cluster.yaml',
      cluster(
        hosts,
        service('web', { addresses: [vip] }),
        ...others.map((address, i) => service(`other-${i}`, { addresses: [address] })),
      ),
    )
    await Promise.all(hosts.map(host => lab.start(host)))
    await lab.waitForStableOwners([vip, ...others])
    owner = lab.owner(vip)
    // One standby runs the backend. The other hosts forward the VIP's traffic to it, as kube-proxy does.
    const backend = hosts.find(host => host !== owner) ?? ''
    await lab.net.serve(backend, [vip])
    lab.net.spawn(backend, process.execPath, ['-e', server])
    for (const host of hosts.filter(name => name !== backend)) await lab.forward(host, vip, backend)
    // With cached TCP metrics the kernel would retransmit sooner, and hide a lost packet.
    await lab.net.sysctl('client', { 'net.ipv4.tcp_no_metrics_save': 1 })
    const { stdout } = lab.net.spawn('client', process.execPath, [client, vip, '80', '10'])
    if (stdout) createInterface(stdout).on('line', line => lost.push(Number(line)))
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it.each([5, 20])(
    'a node isolated for %i seconds takes its VIP back without losing a connection, and answers for no other VIP',
    async seconds => {
      await eventually('connections to succeed', () => !lost.some(at => at > monotonic() - 1500) || undefined)
      const foreign = others.filter(address => lab.owner(address) !== owner)
      expect(foreign).not.toEqual([])
      await lab.disconnect(owner)
      try {
        await pause(seconds * 1000)
      } finally {
        const since = monotonic()
        await lab.expectAvailable([vip], async () => {
          await lab.reconnect(owner)
          await eventually('the client to resolve the VIP to the rejoined node', () =>
            lab.resolvesTo(owner, vip),
          )
        })
        expect(lost.filter(at => at >= since).map(at => Math.round(at - since))).toEqual([])
        const answering = foreign.filter(address =>
          lab.answering(address, monotonic() - since).includes(owner),
        )
        expect(answering).toEqual([])
      }
    },
    90_000,
  )
})
