import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { ArpWatch, monotonic } from '../../support/lab/arp-watch.ts'
import { dhcpPrograms } from '../../support/lab/dhcp-servers.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { LeasedVipLab, nodes, service } from '../../support/lab/leased-vip-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'

for (const program of dhcpPrograms)
  describeLab(
    `failover of a VIP leased from ${program.command}`,
    [program.command, 'python3', 'busybox'],
    () => {
      it('hosts keep the VIP across owner crashes, a joining node and loss of the lease database', {
        timeout: 400_000,
      }, async () => {
        await using hosts = await LeasedVipLab.build(program, 'fast')
        const { lab, server } = hosts
        await server.start()
        await hosts.start('node-a', 'node-b')
        const ownLeases: string[] = []
        // The host's own DHCP client.
        const own = lab.net.spawn('node-a', 'busybox', ['udhcpc', '-f', '-i', 'eth0', '-s', '/bin/true'])
        own.stderr?.on('data', (chunk: Buffer) => {
          for (const [, lease = ''] of chunk.toString().matchAll(/lease of (\S+) obtained/g))
            ownLeases.push(lease)
        })
        const address = await hosts.leased('node-a')
        await lab.waitForOwner(service, owner => owner !== null)
        const watch = new ArpWatch(lab.net, 'client', '10.77.0.1', [address])
        await eventually('an ARP reply for the VIP', () => watch.answering(address, 0)[0])
        const since = monotonic()
        await hosts.start('node-c')
        for (let i = 0; i < 3; i++) {
          const owner = (await lab.waitForOwner(service, name => name !== null)) ?? ''
          lab.signal(owner, 'SIGKILL')
          await lab.exited(owner)
          await hosts.start(owner)
          expect(await hosts.leased(owner)).toBe(address)
        }
        await server.stop({ forget: true })
        await server.start()
        await eventually('the lease to be back in the lease database', async () => {
          const text = await hosts.read(program.leaseFile)
          return text.includes(address) || undefined
        })
        for (const node of nodes) expect(await hosts.leased(node)).toBe(address)
        expect(ownLeases.length).toBeGreaterThan(0)
        expect(ownLeases).not.toContain(address)
        // During a handover to a rejoined host, both hosts may answer briefly, as with any VIP.
        expect(watch.conflictMs(address, since)).toBeLessThan(500)
        expect(watch.silenceMs(address, since)).toBeLessThan(3000)
        await expectSilentDoctor(lab, 'node-a')
      })
    },
  )
