import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LabNet } from '@carillon/cli/unstable'
import { elect } from '@carillon/core'
import { KubeApiServer } from '@carillon/test-apiserver'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { GuideShell } from '../../repository/docs/support/guide-shell.ts'
import { commands } from '../../repository/docs/support/kubernetes-guide.ts'
import { hostsExample } from '../../repository/docs/support/readme.ts'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { serveWeb } from '../../support/lab/web.ts'

const programs = fileURLToPath(new URL('../../../node_modules/.bin', import.meta.url))
const { createKey, install, request } = hostsExample
const [, configuration = ''] = /<<'END'\n(.*?)^END$/ms.exec(install) ?? []
const hosts = ['first', 'second'] as const
const elected =
  elect(
    '192.168.1.240',
    hosts.map(node => ({ node })),
  ) ?? ''
const standby = hosts.find(host => host !== elected) ?? ''

describeLab("the README's configuration file without systemd", ['curl'], () => {
  const net = new LabNet('readme')
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  const answer = async (): Promise<string> =>
    (await net.exec('client', 'sh', ['-c', `${request} -sm 1`])).stdout.trim()

  const servedBy = (host: string): Promise<true> =>
    eventually(`${host} to answer`, async () => (await answer()) === host || undefined)
  const stops = new Map<string, () => void>()

  beforeAll(async () => {
    execFileSync('sh', ['-ec', createKey], { cwd: folder })
    writeFileSync(join(folder, 'carillon.yaml'), configuration.replace('/etc/carillon', folder))
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    for (const [i, host] of hosts.entries()) {
      await net.host(host)
      await net.join('switch', host, [`192.168.1.${i + 1}/24`])
      stops.set(host, await serveWeb(net, host))
      const env = { ...process.env, PATH: `${programs}:${process.env.PATH}`, STATE_DIRECTORY: folder }
      const named = ['--uts', 'sh', '-c', `hostname ${host}; cd ${folder}; exec carillon run carillon.yaml`]
      net.spawn(host, 'unshare', named, { env, stdio: 'ignore' })
    }
  })
  afterAll(async () => {
    await net[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })

  it('drains and releases the owner with the commands for node maintenance', async () => {
    const [preview = '', hold = '', release = ''] = snippets(
      'docs/operations/maintenance.md',
      'Manual failover: drain a host',
    )
      .join('')
      .split('\n')
    const run = async (host: string, line: string): Promise<void> => {
      const script = `PATH=${programs}:$PATH STATE_DIRECTORY=${folder} ${line.replace('node-a', host)}`
      const { code, stdout, stderr } = await net.exec(host, 'sh', ['-c', script])
      expect(code, stdout + stderr).toBe(0)
    }
    await eventually('both hosts to know each other', async () => {
      const lists = await Promise.all(
        hosts.map(host => net.exec(host, join(programs, 'carillon'), ['explain', '192.168.1.240', '--json'])),
      )
      return (
        lists.every(({ code, stdout }) => code === 0 && hosts.every(host => stdout.includes(host))) ||
        undefined
      )
    })
    await servedBy(elected)
    await run(elected, preview)
    await run(elected, hold)
    await servedBy(standby)
    await run(elected, release)
    await servedBy(elected)
  })

  it('keeps the VIP reachable while one of two hosts has a web server', async () => {
    const owner = await eventually('a host to answer', async () => (await answer()) || undefined)
    const other = hosts.find(host => host !== owner) as string
    stops.get(owner)?.()
    await eventually('the other host to answer', async () => (await answer()) === other || undefined)
    await serveWeb(net, owner)
    await net.ipIn(other, 'link', 'set', 'eth0', 'down')
    await eventually('the first host to answer again', async () => (await answer()) === owner || undefined)
  })

  it("the guide's dry run prints the plan for a cluster with MetalLB resources", async context => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    await using server = await KubeApiServer.start()
    using reader = new GuideShell(server.kubeconfig(), { plain: true })
    await reader.run('kubectl apply -k deploy/kustomize/base')
    await reader.run('kubectl delete validatingwebhookconfiguration metallb-webhook-configuration')
    await server.store.apply(`
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan, namespace: metallb-system }
spec: { addresses: [192.0.2.0/28], serviceAllocation: { namespaceSelectors: [{ matchLabels: { team: shop } }] } }
---
apiVersion: v1
kind: Namespace
metadata: { name: default, labels: { team: shop } }
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: { name: fast, namespace: metallb-system }
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor, namespace: metallb-system }
spec: { myASN: 64512, peerASN: 64513, peerAddress: 192.168.1.1, bfdProfile: fast }
---
apiVersion: metallb.io/v1beta1
kind: Community
metadata: { name: ours, namespace: metallb-system }
spec: { communities: [{ name: shop, value: "64512:100" }] }
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: all, namespace: metallb-system }
spec: { communities: [shop] }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: all, namespace: metallb-system }
---
apiVersion: v1
kind: Node
metadata: { name: node-a }
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: default }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: web, namespace: default, labels: { kubernetes.io/service-name: web } }
addressType: IPv4
endpoints: [{ addresses: [10.244.0.5], nodeName: node-a, conditions: { ready: true } }]
ports: [{ port: 80 }]
`)
    const printed = await reader.run(`PATH="$PWD/node_modules/.bin:$PATH"\n${commands('Dry run')}`)
    expect(printed).toMatch(/default\/web +assigned +192\.0\.2\.0 +lan +node-a/)
    expect(printed).not.toContain('error')
  })
})
