import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { broken, repeatedLossMs, streamsWhile } from '../../support/lab/streams.ts'

const nodes = ['node-a', 'node-b']
const to = '10.77.0.102'
const port = 443

describeLab('firewall reload with --accept forward', ['nft'], () => {
  it.each(['false', 'true'])(
    'keeps connections open when the nftables ruleset is flushed (DSR: %s)',
    async directReturn => {
      await using lab = await SpeakerLab.build(`reload-${directReturn}`, { nodes, manifests: cluster(nodes) })
      const program = fileURLToPath(new URL('../../support/programs/stream-server.mjs', import.meta.url))
      for (const name of nodes) {
        const server = lab.net.spawn(name, process.execPath, [program, name, '8443'])
        if (server.stdout) await once(server.stdout, 'data')
        await lab.net.sysctl(name, { 'net.ipv4.ip_forward': 1 })
      }
      const stream = service('stream', {
        addresses: [to],
        annotations: { 'carillon.io/direct-return': directReturn },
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
      await lab.start(nodes, ['--accept', 'forward'])
      await eventually('both hosts to serve the client', async () => {
        const all = await streamsWhile(lab.net, { to, port }, async () => {})
        return new Set(all.flatMap(flow => flow.servers)).size === nodes.length || undefined
      })
      const all = await streamsWhile(lab.net, { to, port }, async () => {
        for (let times = 0; times < 3; times++) {
          for (const name of nodes) await lab.net.exec(name, 'nft', ['flush', 'ruleset'])
          for (const name of nodes)
            await eventually(
              `the rules on ${name}`,
              async () =>
                (await lab.net.exec(name, 'nft', ['list', 'ruleset'])).stdout.includes(to) || undefined,
              // The fallback is a poll every 10 s.
              { withinMs: 5000 },
            )
          await pause(1000)
        }
      })
      expect(all.length).toBeGreaterThan(0)
      expect(broken(all, repeatedLossMs)).toEqual([])
    },
  )

  it('restores the rules after the reload of a ruleset whose notifications overflow the netlink socket', async () => {
    const node = 'node-a'
    const manifests = cluster([node], service('web', { addresses: [to] }))
    await using lab = await SpeakerLab.build('reload-large', { nodes: [node], manifests })
    const file = join(lab.folder, 'firewall.nft')
    const rules = Array.from({ length: 5000 }, (_, i) => `tcp dport ${10_000 + i} counter drop`)
    await writeFile(file, `flush ruleset\ntable inet firewall { chain deny { ${rules.join('\n')}\n }\n}\n`)
    const hasRules = async (): Promise<true | undefined> =>
      (await lab.net.exec(node, 'nft', ['list', 'table', 'inet', 'carillon'])).stdout.includes(to) ||
      undefined
    await lab.start([node], ['--accept', 'forward'])
    await eventually('the first rules', hasRules)
    // The poll every 10 s can hide one missed notification, but not two in a row.
    for (let times = 0; times < 2; times++) {
      // The socket overflows for certain if the speaker does not read it during the transaction.
      lab.signal(node, 'SIGSTOP')
      expect(await lab.net.exec(node, 'nft', ['--file', file])).toMatchObject({ code: 0 })
      lab.signal(node, 'SIGCONT')
      await eventually('the restored rules', hasRules, { withinMs: 5000 })
    }
  })
})
