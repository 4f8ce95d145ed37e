import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { DhcpServer, dhcp6Programs } from '../../support/lab/dhcp-servers.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c']
const timeout = 400_000

for (const program of dhcp6Programs)
  describeLab(`an IPv6 VIP leased from ${program.command}`, [program.command, 'ndisc6'], () => {
    let lab: SpeakerLab
    let server: DhcpServer
    let folder = ''
    const leased = (node: string): Promise<string> =>
      lab.waitForStatus(node, 'a lease', ({ leases = [] }) => leases[0]?.address ?? undefined)

    beforeAll(async () => {
      folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
      process.env.STATE_DIRECTORY = folder
      lab = await SpeakerLab.build(`dhcp6-${program.command.slice(0, 3)}`, { nodes, manifests: '' })
      await lab.net.host('server')
      await lab.net.join('switch', 'server', ['fd77::2/64'])
      server = new DhcpServer(lab.net, 'server', program, folder)
      await server.start()
    })

    afterAll(async () => {
      delete process.env.STATE_DIRECTORY
      await server?.stop()
      await lab?.[Symbol.asyncDispose]()
      await rm(folder, { recursive: true, force: true })
    })

    it('hosts keep the VIP across owner crashes, server outages and loss of the lease database', {
      timeout,
    }, async () => {
      const others = nodes.flatMap((_, i) => ['--gossip-join', `10.77.0.1${i + 1}`])
      const start = (...which: readonly string[]): Promise<void> =>
        lab.start(which, ['--address', 'dhcp6:web', '--interface', 'eth0', ...others])
      await start(...nodes)
      const address = await leased('node-a')
      expect(address).toMatch(/^fd77::1[5-9][0-9a-f]$/)
      for (const node of nodes) {
        lab.signal(node, 'SIGKILL')
        await lab.exited(node)
        await server.stop({ forget: true })
        await eventually('another host to answer', async () => (await lab.ndisc(address))[0])
        await server.start()
        await start(node)
        for (const host of nodes) expect(await leased(host)).toBe(address)
      }
    })

    if (!program.hasShortLeases) return

    it('hosts release the VIP when the lease expires, and regain it when the server returns', {
      timeout,
    }, async () => {
      const address = await leased('node-a')
      await server.stop()
      await eventually(
        'NDP replies to stop',
        async () => (await lab.ndisc(address)).length === 0 || undefined,
      )
      await server.start()
      expect(await leased('node-b')).toBe(address)
      await eventually('an NDP reply for the VIP', async () => (await lab.ndisc(address))[0])
    })
  })
