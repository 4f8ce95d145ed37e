import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { KeyFile, Keyring } from '@carillon/gossip'
import { expect, it, onTestFinished } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { freePort } from '../../support/free-port.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { buildRelease, importFrom } from '../../support/previous-release.ts'

const commit = '961a7d8'
const poll = { timeout: 60_000, interval: 100 }

it(`a controller keeps the IPs, the gossip key and the webhook certificate that ${commit} has stored`, async () => {
  await using fixture = await KubeFixture.begin()
  const { namespace, server } = fixture
  const folder = mkdtempSync(join(tmpdir(), 'carillon-stored-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const kubeconfig = join(folder, 'kubeconfig')
  writeFileSync(kubeconfig, server.kubeconfig())
  const port = await freePort()

  function startController(program: string): () => Promise<unknown> {
    const flags = [
      ...['--kubeconfig', kubeconfig, '--namespace', namespace, '--http', 'off', '--log-level', 'error'],
      ...['--ml-secret-name', 'memberlist', '--webhook-port', String(port), '--cert-dir', folder],
    ]
    const child = spawn(process.execPath, [program, 'controller', ...flags], { stdio: 'inherit' })
    const exited = once(child, 'exit')
    const stop = (): Promise<unknown> => {
      child.kill()
      return exited
    }
    onTestFinished(async () => void (await stop()))
    return stop
  }
  const service = (name: string) => ({ apiVersion: 'v1', kind: 'Service', namespace: 'default', name })
  const ipOf = async (name: string) =>
    ((await server.store.get(service(name))) as Json)?.status?.loadBalancer?.ingress?.[0]?.ip
  async function expectAssigned(name: string, ip: string): Promise<void> {
    await fixture.service(name)
    await expect.poll(() => ipOf(name), poll).toBe(ip)
  }
  const secrets = async (): Promise<Json> =>
    Object.fromEntries(
      (await server.store.list<Json>({ apiVersion: 'v1', kind: 'Secret', namespace })).map(
        ({ metadata, data }: Json) => [metadata.name, data],
      ),
    )

  await fixture.pool('lan', '192.0.2.10-192.0.2.20')
  const stopOld = startController(await buildRelease(commit))
  await expectAssigned('deleted', '192.0.2.10')
  await expectAssigned('web', '192.0.2.11')
  await expect
    .poll(async () => Object.keys(await secrets()).sort(), poll)
    .toEqual(['memberlist', 'metallb-webhook-cert'])
  await stopOld()
  // A controller that ignored the status of `web` would assign it the first IP.
  await server.store.delete(service('deleted'))
  const stored = await secrets()

  const stop = startController(bin)
  await expectAssigned('new', '192.0.2.10')
  expect(await ipOf('web')).toBe('192.0.2.11')
  const ca = Buffer.from(stored['metallb-webhook-cert']['ca.crt'], 'base64')
  const handshake = async (): Promise<boolean> => {
    const socket = connect({
      host: '127.0.0.1',
      port,
      ca,
      servername: `metallb-webhook-service.${namespace}.svc`,
    })
    await once(socket, 'secureConnect').finally(() => socket.destroy())
    return socket.authorized
  }
  await expect.poll(handshake, poll).toBe(true)
  await stop()
  expect(await secrets()).toEqual(stored)

  const path = join(folder, 'secretkey')
  writeFileSync(path, Buffer.from(stored.memberlist.secretkey, 'base64'), { mode: 0o600 })
  const keyOf = async (gossip: Json): Promise<string> => {
    const keyring = new gossip.Keyring()
    await using _ = await gossip.KeyFile.open({ path, keyring, format: 'metallb' })
    return Buffer.from(keyring.primary).toString('hex')
  }
  expect(await keyOf({ KeyFile, Keyring })).toBe(await keyOf(await importFrom(commit, 'gossip')))
})

const manifests = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan }
spec: { addresses: [10.77.0.100-10.77.0.110], autoAssign: true }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: lan }
---
apiVersion: v1
kind: Service
metadata: { name: automatic, namespace: default }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Service
metadata: { name: requested, namespace: default, annotations: { metallb.io/loadBalancerIPs: 10.77.0.107 } }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`

describeLab(`the manifests and the key file of hosts that ran ${commit}`, ['arping'], () => {
  it('give the same IPs, each with one owner', async () => {
    await using lab = await SpeakerLab.build('stored', { nodes: ['node-a', 'node-b'], manifests })
    const ipsWith = async (program: string): Promise<Readonly<Record<string, unknown>>> => {
      lab.program = program
      await lab.start()
      const { services = [] } = (await lab.status('node-a')) ?? {}
      const ips = Object.fromEntries(services.map(({ name, addresses }) => [name, addresses.join()]))
      for (const ip of Object.values(ips)) await expect.poll(() => lab.arping(ip), poll).toHaveLength(1)
      for (const node of lab.nodes) await lab.stop(node)
      return ips
    }
    const before = await ipsWith(await buildRelease(commit))
    expect(before).toEqual({
      automatic: expect.stringMatching(/^10\.77\.0\.1\d\d$/),
      requested: '10.77.0.107',
    })
    expect(await ipsWith(bin)).toEqual(before)
  })
})
