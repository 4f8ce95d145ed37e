import type { ChildProcess } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { eventually } from '../../support/eventually.ts'
import { monotonic } from '../../support/lab/arp-watch.ts'
import { cluster } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const vip = '10.77.0.100'
const [master, backup] = ['node-a', 'node-b'] as const
const client = fileURLToPath(new URL('../../support/lab/connects.mjs', import.meta.url))

describeLab('migration from keepalived', ['keepalived', 'curl'], () => {
  let lab: SpeakerLab
  const keepalived = new Map<string, ChildProcess>()
  const lost: number[] = []

  const owner = async (): Promise<string> =>
    (await lab.client('curl', '-sS', '--max-time', '1', `http://${vip}/`)).stdout.trim()
  const isAt = (node: string): Promise<unknown> =>
    eventually(`${node} to answer`, async () => (await owner()) === node || undefined)
  const stopKeepalived = (node: string): Promise<unknown> =>
    new Promise(resolve => {
      keepalived.get(node)?.once('exit', resolve)
      keepalived.get(node)?.kill('SIGTERM')
    })

  beforeAll(async () => {
    lab = await SpeakerLab.build('keepalived', {
      nodes: [master, backup],
      manifests: cluster([]),
      gossip: 'fast',
    })
    for (const [i, node] of [master, backup].entries()) {
      await serveWeb(lab.net, node)
      const config = `vrrp_instance web {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority ${150 - i * 50}
  virtual_ipaddress { ${vip}/24 }
}
`
      const file = join(lab.folder, `${node}.conf`)
      await writeFile(file, config)
      const pids = ['-p', `${file}.pid`, '-r', `${file}.vrrp.pid`]
      keepalived.set(
        node,
        lab.net.spawn(node, 'keepalived', ['-n', '-l', '-P', '-f', file, ...pids], { stdio: 'ignore' }),
      )
    }
    await isAt(master)
    const { stdout } = lab.net.spawn('client', process.execPath, [client, vip, '80', '10'])
    if (stdout) createInterface(stdout).on('line', line => lost.push(Number(line)))
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('migrates the backup host and then the active host without losing a request', async () => {
    const start = (node: string, other: string): Promise<void> =>
      lab.start([node], ['--address', vip, '--gossip-join', other])
    await stopKeepalived(backup)
    await start(backup, '10.77.0.11')
    // While keepalived holds the VIP, Carillon stays silent and probes for it three times a second.
    await pause(10_000)
    expect([await owner(), lost]).toEqual([master, []])

    // Connections stall briefly, but no request is lost.
    const { answered, failures } = await requestsWhile(lab.net, 'client', `http://${vip}/`, async () => {
      await stopKeepalived(master)
      await isAt(backup)
      await eventually(
        'connections to stop stalling',
        () => monotonic() - (lost.at(-1) ?? 0) > 1500 || undefined,
      )
    })
    expect(failures).toEqual([])
    expect(answered).toBeGreaterThan(0)
    const before = lost.length
    await start(master, '10.77.0.12')
    await lab.waitForOwner(`default/address-${vip.replaceAll('.', '-')}`, name => name !== null)
    await pause(1500)
    expect(lost.length).toBe(before)
  })
})
