import { afterAll, beforeAll, expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
// Two separate segments use the same addresses, as two VRFs can. Sockets are bound to the device.
const ours = '10.99.0.1'
const router = '10.99.0.2'
const keys = { eth0: 'of-the-left', eth1: 'of-the-right' } as const
type Device = keyof typeof keys
const devices: readonly Device[] = ['eth0', 'eth1']
const route: Readonly<Record<Device, string>> = { eth0: '192.0.2.1/32', eth1: '192.0.2.2/32' }

describeLab(
  'two routers with the same address on different devices, each with its own TCP-MD5 key',
  routerPrograms,
  () => {
    let lab: RouterLab
    let speaker: OurSpeaker
    const routers = new Map<Device, Router>()

    const expectRoutes = (device: Device, ...prefixes: readonly string[]) =>
      waitForRoutes(
        routers.get(device) as Router,
        ours,
        Object.fromEntries(prefixes.map(prefix => [prefix, {}])),
      )

    /** Configures both peers. With `passive`, the routers open the connections. */
    const peers = (passive: boolean, password: Readonly<Record<Device, string>> = keys) =>
      speaker.peers(
        ...devices.map(vrf => ({
          name: vrf,
          myAsn: ourAs,
          peerAsn: routerAs,
          peerAddress: router,
          vrf,
          password: password[vrf],
          passive: passive,
          connectTimeMs: 1000,
        })),
      )

    beforeAll(async () => {
      lab = await RouterLab.build('device', ['we', 'left'])
      const { net } = lab
      await net.bridge('other')
      await net.host('right')
      await net.join('other', 'right', [`${router}/24`])
      await net.join('other', 'we', [`${ours}/24`], 'eth1')
      await net.ipIn('we', 'addr', 'add', `${ours}/24`, 'dev', 'eth0')
      await net.ipIn('left', 'addr', 'add', `${router}/24`, 'dev', 'eth0')
      await net.sysctl('we', {
        'net.ipv4.conf.all.rp_filter': 0,
        'net.ipv4.conf.eth0.rp_filter': 0,
        'net.ipv4.conf.eth1.rp_filter': 0,
      })
      speaker = await lab.speaker('we')
      await peers(true)
      for (const device of devices) await speaker.routes(device, { prefix: route[device] })
      for (const [device, kind, host] of [
        ['eth0', 'frr', 'left'],
        ['eth1', 'bird', 'right'],
      ] as const) {
        const neighbors = [{ address: ours, remoteAs: ourAs, localAddress: router, password: keys[device] }]
        routers.set(device, await lab.start(kind, host, { as: routerAs, routerId: router, neighbors }))
      }
    })

    afterAll(() => lab[Symbol.asyncDispose]())

    it('distinguishes inbound connections by device and authenticates each with its own key', async () => {
      for (const device of devices) await expectRoutes(device, route[device])
      for (const device of devices) expect((await speaker.session(device)).local?.port).toBe(179)
    })

    it('connects to each router through its device', async () => {
      await peers(false)
      for (const device of devices) {
        const { local } = await speaker.established(device)
        expect(local?.port).not.toBe(179)
        await expectRoutes(device, route[device])
      }
    })

    it('fails only the affected session when one peer is given the key of the other', async () => {
      const { since } = await speaker.session('eth0')
      await peers(false, { ...keys, eth1: keys.eth0 })
      await expectRoutes('eth1')
      const { lastError } = await speaker.until(
        'eth1',
        'cannot connect',
        status => status.lastError?.code === 'PEER_UNREACHABLE',
      )
      expect(lastError?.message).not.toContain(keys.eth0)
      await expectRoutes('eth0', route.eth0)
      expect((await speaker.session('eth0')).since).toBe(since)
    })
  },
)
