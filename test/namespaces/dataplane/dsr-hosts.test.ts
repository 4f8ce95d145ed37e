import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { broken, streamsWhile } from '../../support/lab/streams.ts'

const hosts = ['node-a', 'node-b', 'node-c']
const port = 443
const to = '10.77.0.102'

describeLab('direct server return with --accept forward', ['nft'], () => {
  it.each([3, 2])(
    'keeps connections open when one of %i hosts is disconnected, skips a dead backend, and cleans up',
    async count => {
      const nodes = hosts.slice(0, count)
      await using lab = await SpeakerLab.build(`forward-direct-${count}`, {
        nodes,
        manifests: cluster(nodes),
        gossip: 'fast',
      })
      const servers: ChildProcess[] = []
      for (const name of nodes) {
        const server = lab.net.spawn(name, process.execPath, [
          fileURLToPath(new URL('../../support/programs/stream-server.mjs', import.meta.url)),
          name,
          '8443',
        ])
        if (server.stdout) await once(server.stdout, 'data')
        servers.push(server)
      }
      const stream = service('stream', {
        addresses: [to],
        annotations: { 'carillon.io/direct-return': 'true' },
        spec: { ports: [{ port, targetPort: 8443, protocol: 'TCP' }] },
      })
      const endpoints = nodes.map((nodeName, i) => ({
        addresses: [`10.77.0.1${i + 1}`],
        nodeName,
        conditions: { ready: true },
      }))
      const slice = `---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: stream, labels: { kubernetes.io/service-name: stream } }
addressType: IPv4
ports: [{ port: 8443, protocol: TCP }]
endpoints: ${JSON.stringify(endpoints)}
`
      await lab.edit(cluster(nodes, stream, slice))
      for (const node of nodes)
        await lab.net.sysctl(node, { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
      await lab.start(nodes, ['--accept', 'forward'])
      await eventually('all hosts to serve the client with its source IP preserved', async () => {
        const all = await streamsWhile(lab.net, { to, port }, async () => {})
        const seen = new Set(all.flatMap(flow => flow.servers))
        return (seen.size === count && all.every(flow => flow.client === '10.77.0.1')) || undefined
      })
      const first = (await lab.waitForOwner('default/stream', owner => owner !== null)) ?? ''
      if (count === 2) await expectSilentDoctor(lab, first)
      const all = await streamsWhile(lab.net, { to, port }, async () => {
        await lab.disconnect(first)
        await pause(3000)
      })
      await lab.reconnect(first)
      expect(broken(all).every(({ servers }) => servers.includes(first))).toBe(true)
      expect(broken(all).length).toBeLessThan(all.length)
      servers[0]?.kill()
      await eventually(
        'the stopped backend to be skipped',
        async () =>
          broken(await streamsWhile(lab.net, { to, port }, async () => {})).length === 0 || undefined,
      )
      for (const name of nodes) {
        await lab.stop(name)
        const { stdout } = await lab.net.exec(name, 'sh', ['-c', 'nft list tables; ip -br link'])
        expect(stdout).not.toMatch(/carillon/)
      }
    },
  )
})
