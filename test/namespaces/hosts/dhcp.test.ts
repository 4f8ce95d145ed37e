import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { type DhcpServer, dhcpPrograms } from '../../support/lab/dhcp-servers.ts'
import { LeasedVipLab, nodes } from '../../support/lab/leased-vip-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import type { SpeakerLab } from '../../support/lab/speaker-lab.ts'

/** Long enough for leases to be renewed (at half their lifetime) and to expire (after a minute). */
const timeout = 400_000

for (const program of dhcpPrograms)
  describeLab(`a VIP leased from ${program.command}`, [program.command], () => {
    let hosts: LeasedVipLab
    let lab: SpeakerLab
    let server: DhcpServer

    beforeAll(async () => {
      hosts = await LeasedVipLab.build(program)
      lab = hosts.lab
      server = hosts.server
    })

    afterAll(() => hosts?.[Symbol.asyncDispose]())

    it('hosts report a missing DHCP server, then lease the same VIP', { timeout }, async () => {
      await hosts.start(...nodes)
      const { stdout } = await eventually(
        'the status to report the missing DHCP server',
        () => lab.carillon('node-a', 'status'),
        ({ stdout }) => stdout.includes('no DHCP server offers an address for dhcp:web'),
      )
      expect(stdout).toContain('configuration valid')
      await server.start()
      expect(await hosts.leased('node-a')).toMatch(/^10\.77\.0\.1[5-9]\d$/)
      expect(await hosts.leased('node-b')).toBe(await hosts.leased('node-a'))
    })

    if (!program.hasShortLeases) return

    it('hosts warn before the lease expires, release the VIP, and regain it when the server returns', {
      timeout,
    }, async () => {
      const address = await hosts.leased('node-a')
      await server.stop()
      const { stdout } = await eventually(
        'the status to report the failed renewal',
        () => lab.carillon('node-a', 'status'),
        ({ stdout }) => stdout.includes(`no DHCP server renews the lease of ${address}`),
      )
      expect(stdout).toMatch(new RegExp(`^${address} +node-[abc] `, 'm'))
      await eventually(
        'ARP replies to stop',
        async () => (await lab.arping(address)).length === 0 || undefined,
      )
      await server.start()
      expect(await hosts.leased('node-b')).toBe(address)
      await eventually('an ARP reply for the VIP', async () => (await lab.arping(address))[0])
    })

    it('hosts switch to a new VIP and run the hook when the server changes its range', {
      timeout,
    }, async () => {
      const before = await hosts.leased('node-a')
      await server.stop({ forget: true })
      await server.start(['10.77.0.200', '10.77.0.220'])
      const after = await lab.waitForStatus('node-a', 'a lease from the new range', ({ leases = [] }) => {
        const address = leases[0]?.address
        return address?.startsWith('10.77.0.2') && address
      })
      await eventually('all hosts to have the new lease', async () => {
        const all = await Promise.all(nodes.map(node => hosts.leased(node)))
        return all.every(lease => lease === after) || undefined
      })
      await eventually('an ARP reply for the new VIP', async () => (await lab.arping(after))[0])
      await eventually('the hook to run with the new VIP', async () => {
        const hookOutput = await hosts.read('moved')
        return hookOutput.trim().split('\n').at(-1) === after || undefined
      })
      expect(await lab.arping(before)).toEqual([])
    })
  })
