import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { embed, servedBy, waitForServer } from '../../support/lab/embedded.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { waitForRoutes } from '../../support/peers/routers/learnt.ts'
import { Routers } from '../../support/peers/routers/routers.ts'

const nodes = ['node-a', 'node-b']
const vip = '10.77.0.100'
const build = (name: string): Promise<SpeakerLab> => SpeakerLab.build(name, { nodes, manifests: '' })
const onLoopback = (lab: SpeakerLab, node: string): Promise<string> =>
  lab.net.ipIn(node, '-br', 'addr', 'show', 'lo')

describeLab('holdAddress', ['curl', 'arping'], () => {
  it.concurrent.each([vip, 'fd77::100'])(
    'keeps %s reachable beyond its lifetime on lo, and the address disappears with a killed process',
    async address => {
      await using lab = await build(`hold-${address.length}`)
      const first = await embed(lab, 'node-a', 'hold', address)
      expect([first.outcome, await servedBy(lab, address)]).toEqual(['ready', 'node-a'])
      await pause(12_000)
      expect(await servedBy(lab, address)).toBe('node-a')

      first.process.kill('SIGKILL')
      const second = await embed(lab, 'node-b', 'hold', address)
      await waitForServer(lab, address, 'node-b', { withinMs: 3000 })
      if (address === vip) expect(await lab.arping(vip)).toEqual([await lab.mac('node-b')])
      const isGone = async () => !(await onLoopback(lab, 'node-a')).includes(address) || undefined
      await eventually('the kernel to remove the address', isGone, { withinMs: 15_000 })

      expect(await second.close()).toBe(0)
      expect((await onLoopback(lab, 'node-b')).trim()).toMatch(/ 127\.0\.0\.1\/8 ::1\/128$/)
    },
  )

  it('runs twice on one host, and closing one holder leaves the other address', async () => {
    await using lab = await build('hold-two')
    await embed(lab, 'node-a', 'hold', vip)
    const other = await embed(lab, 'node-a', 'hold', '10.77.0.101')
    expect(await servedBy(lab, '10.77.0.101')).toBe('node-a')
    await other.close()
    expect([await servedBy(lab, vip), await servedBy(lab, '10.77.0.101')]).toEqual(['node-a', ''])
  })

  it.each(['net_raw', 'net_admin'])(
    'names the missing capability %s, and leaves nothing behind',
    async capability => {
      await using lab = await build('hold-denied')
      const denied = await embed(lab, 'node-a', 'hold', vip, {}, [
        'setpriv',
        '--bounding-set',
        `-${capability}`,
      ])
      expect(denied.outcome).toContain(`CAP_${capability.toUpperCase()}`)
      expect(await denied.close()).toBe(0)
      expect((await onLoopback(lab, 'node-a')).trim()).toMatch(/ 127\.0\.0\.1\/8 ::1\/128$/)
    },
  )
})

describeLab('createSpeaker', ['curl', 'arping'], () => {
  it.concurrent('stays a member, and the only owner, while its main thread is blocked', async () => {
    await using lab = await build('embed-blocked')
    await lab.start(['node-a'], ['--address', vip])
    const embedded = await embed(lab, 'node-b', 'speak', vip, { peers: ['10.77.0.11'] })
    await waitForServer(lab, vip, 'node-b')
    embedded.process.kill('SIGUSR2')
    // The lan profile declares a silent peer dead within 7 s, and an address on lo lasts 8 s without renewal.
    await pause(9500)
    expect(await onLoopback(lab, 'node-b')).toContain(vip)
    expect((await lab.status('node-a'))?.members.map(({ liveness }) => liveness)).toEqual(['alive', 'alive'])
    expect(await lab.arping(vip)).toEqual([await lab.mac('node-b')])
  })

  it.concurrent.each(['speak', 'hold'] as const)(
    '%s gives up ARP and lo after stallTimeoutMs',
    async mode => {
      await using lab = await build(`stall-${mode}`)
      const embedded = await embed(lab, 'node-a', mode, vip, { stallTimeoutMs: 2000 })
      await waitForServer(lab, vip, 'node-a')
      embedded.process.kill('SIGUSR2')
      await eventually(
        'the address to leave lo',
        () => onLoopback(lab, 'node-a'),
        lo => !lo.includes(vip),
      )
      expect(await lab.arping(vip)).toEqual([])
    },
  )

  it('shares a cluster with carillon run --address, and fails over to it', async () => {
    await using lab = await build('embed-run')
    await lab.start(['node-a'], ['--address', vip])
    const embedded = await embed(lab, 'node-b', 'speak', vip, { peers: ['10.77.0.11'] })
    const status = await lab.waitForStatus(
      'node-a',
      'node-b is a member',
      found => found.members.length === 2 && found,
    )
    expect(JSON.stringify(status)).not.toContain('otherManifests')
    // The hash of this address prefers node-b.
    await waitForServer(lab, vip, 'node-b')
    expect(await embedded.close()).toBe(0)
    await lab.waitForOwner('default/address-10-77-0-100', owner => owner === 'node-a')
  })
})

describeLab('BGP from a program', ['bird', 'curl'], () => {
  it.each([
    ['hold', '192.0.2.0/28', '192.0.2.0/28'],
    ['speak', '192.0.2.9', '192.0.2.9/32'],
  ] as const)(
    '%s announces %s to BIRD from each host whose health check passes',
    async (mode, address, prefix) => {
      await using lab = await build(`bgp-${mode}`)
      await using routers = await Routers.in(lab.net)
      const peers = ['10.77.0.11', '10.77.0.12']
      const neighbors = peers.map(peer => ({
        address: peer,
        localAddress: '10.77.0.1',
        remoteAs: 65_010,
        families: ['ipv4'] as const,
      }))
      const bird = await routers.start('bird', 'client', { as: 65_020, routerId: '10.77.0.1', neighbors })
      const bgp = { asn: 65_010, peers: [{ address: '10.77.0.1', asn: 65_020 }] }
      const healthFile = (node: string): string => join(lab.folder, `${node}.healthy`)
      for (const node of nodes) {
        await writeFile(healthFile(node), '')
        const options = {
          bgp,
          communities: ['65010:7'],
          healthFile: healthFile(node),
          ...(mode === 'speak' && { peers }),
        }
        expect((await embed(lab, node, mode, address, options)).outcome).toBe('ready')
      }
      const route = { [prefix]: { communities: ['65010:7'] } }
      for (const peer of peers) await waitForRoutes(bird, peer, route)
      await lab.net.ipIn('client', 'route', 'replace', prefix, 'via', '10.77.0.11')
      await waitForServer(lab, '192.0.2.9', 'node-a')

      await rm(healthFile('node-a'))
      await waitForRoutes(bird, '10.77.0.11', {}, { withinMs: 10_000 })
      await waitForRoutes(bird, '10.77.0.12', route)
      await writeFile(healthFile('node-a'), '')
      await waitForRoutes(bird, '10.77.0.11', route)
    },
  )
})
