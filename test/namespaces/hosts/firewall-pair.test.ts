import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { LabPort } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const [lan, wan] = ['10.77.0.254', '192.0.2.254']
const nodes = ['fw-a', 'fw-b']

describeLab('the firewall pair of the keepalived guide', ['curl'], () => {
  let lab: SpeakerLab
  const wanPorts = new Map<string, LabPort>()
  const file = (name: string): string => join(lab.folder, name)

  beforeAll(async () => {
    lab = await SpeakerLab.build('firewall', { nodes, manifests: cluster([]), gossip: 'fast' })
    await lab.net.bridge('wan')
    await lab.net.host('server')
    await lab.net.join('wan', 'server', ['192.0.2.9/24'])
    await lab.net.ipIn('server', 'route', 'add', 'default', 'via', wan)
    await lab.net.ipIn('client', 'route', 'add', 'default', 'via', lan)
    await serveWeb(lab.net, 'server')
    const role = `#!/bin/sh\n[ "$CARILLON_ADDRESS" = ${lan} ] || exit 0\necho $2 > "$1"\n`
    await writeFile(file('role'), role, { mode: 0o755 })
    for (const [i, node] of nodes.entries()) {
      wanPorts.set(node, await lab.net.join('wan', node, [`192.0.2.${i + 1}/24`], 'eth1'))
      await lab.net.sysctl(node, { 'net.ipv4.ip_forward': 1 })
      await writeFile(file(node), 'backup\n')
      await lab.start(
        [node],
        [
          ...['--gossip-join', `10.77.0.1${2 - i}`, '--address', lan, '--address', wan],
          ...['--sync-group', `${lan},${wan}`, '--prefer', `${lan}=fw-a`],
          ...[
            '--check',
            `address-192-0-2-254=/usr/bin/test ! -e ${file(`${node}.broken`)}`,
            '--check-period',
            '500',
          ],
          ...['--on-move', `${file('role')} ${file(node)} master`],
          ...['--on-release', `${file('role')} ${file(node)} backup`],
        ],
      )
    }
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  const roleOf = async (node: string): Promise<string> => (await readFile(file(node), 'utf8')).trim()
  const setLink = (port: LabPort | undefined, state: 'up' | 'down'): Promise<string> =>
    lab.net.ipIn(port?.bridge ?? '', 'link', 'set', port?.port ?? '', state)

  /** Waits until only this host has the VIPs and the master role, and both networks route through it. */
  async function expectActive(active: string): Promise<void> {
    const expected = nodes.map(node => (node === active ? 'master 2' : 'backup 0')).join()
    const stateOf = async (node: string): Promise<string> =>
      `${await roleOf(node)} ${(await lab.net.ipIn(node, 'address', 'show', 'lo')).match(/\.254\//g)?.length ?? 0}`
    await eventually(
      `${active} to be active`,
      async () => (await Promise.all(nodes.map(stateOf))).join() === expected || undefined,
    )
    expect((await lab.client('curl', '-sS', '--max-time', '5', 'http://192.0.2.9/')).stdout.trim()).toBe(
      'server',
    )
    expect(await lab.neighbour(lan)).toBe(await lab.mac(active))
    expect(await lab.net.ipIn('server', 'neigh', 'show', wan)).toContain(await lab.mac(active, 'eth1'))
  }

  it('starts on the preferred host', () => expectActive('fw-a'))

  it.each([
    ['the WAN link', () => wanPorts.get('fw-a')],
    ['the LAN link, which carries gossip,', () => lab.port('fw-a')],
  ])('fails over both VIPs while %s is down', async (_, port) => {
    await setLink(port(), 'down')
    await expectActive('fw-b')
    await setLink(port(), 'up')
    await expectActive('fw-a')
  })

  it('fails over both VIPs while the health check of one VIP fails', async () => {
    await writeFile(file('fw-a.broken'), '')
    await expectActive('fw-b')
    await rm(file('fw-a.broken'))
    await expectActive('fw-a')
  })

  it('runs the release hook before the process exits', async () => {
    await lab.stop('fw-a')
    expect(await roleOf('fw-a')).toBe('backup')
    await expectActive('fw-b')
  })
})
