import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, l2, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const v4 = '10.77.0.100'
const v6 = 'fd77::100'
const web = service('web', { addresses: [v4, v6], spec: { ipFamilyPolicy: 'RequireDualStack' } })
const manifests = cluster(['node-a'], web)
const quick = ['--garp-count', '3', '--garp-interval', '600']

describeLab('layer 2 interface selection', ['arping', 'ndisc6', 'ping'], () => {
  let lab: SpeakerLab

  /** The interfaces on which the node announces an address, according to its status. */
  const via = async (address: string): Promise<readonly string[]> => {
    const status = await lab.status('node-a')
    const all = status?.announcers.flatMap(announcer => announcer.status) ?? []
    return all.find(entry => entry.address === address)?.via ?? []
  }
  const waitForInterfaces = (...interfaces: readonly string[]): Promise<true> =>
    eventually(`both addresses to be announced on ${interfaces}`, async () =>
      String(await via(v4)) === String(interfaces) && String(await via(v6)) === String(interfaces)
        ? true
        : undefined,
    )
  const expectAnswers = async (...macs: readonly string[]): Promise<void> => {
    expect((await lab.arping(v4)).toSorted()).toEqual(macs.toSorted())
    expect((await lab.ndisc(v6)).toSorted()).toEqual(macs.toSorted())
  }
  /**
   * Waits until the client's neighbour table has this MAC address. The client sends no request, so only an
   * announcement can set it.
   */
  const waitForNeighbourMac = (mac: string): Promise<true> =>
    eventually(`the client's neighbour table to show ${mac}`, async () =>
      (await lab.neighbour(v4)) === mac && (await lab.neighbour(v6)) === mac ? true : undefined,
    )
  /** Creates stale neighbour entries on the client, which only an announcement updates in time. */
  const setStaleEntries = async (mac: string): Promise<void> => {
    for (const address of [v4, v6])
      await lab.net.ipIn('client', 'neigh', 'replace', address, 'lladdr', mac, 'nud', 'stale', 'dev', 'eth0')
  }
  const gratuitous = (): Promise<number> => lab.metric('node-a', 'metallb_layer2_gratuitous_sent')

  beforeEach(async () => {
    lab = await SpeakerLab.build('ports', { nodes: ['node-a'], manifests })
  })

  afterEach(() => lab?.[Symbol.asyncDispose]())

  describe('with two interfaces on one segment', () => {
    let macs: readonly string[]

    beforeEach(async () => {
      await lab.net.join('switch', 'node-a', ['10.77.0.21/24', 'fd77::21/64'], 'eth1')
      macs = [await lab.mac('node-a'), await lab.mac('node-a', 'eth1')]
      // Keep the kernel from answering for the node's own addresses on every interface. VIPs are not
      // affected.
      await lab.net.sysctl('node-a', { 'net.ipv4.conf.all.arp_ignore': 1 })
    })

    it('answers on only one interface, and switches to the other when the first goes down', async () => {
      await lab.start(['node-a'], quick)
      await waitForInterfaces('eth0')
      await expectAnswers(macs[0] ?? '')
      // Three rounds of two ARP frames and one NDP frame. A false conflict would be reported by then.
      await eventually('all gratuitous announcements', async () =>
        (await gratuitous()) === 9 ? true : undefined,
      )
      await lab.net.ipIn('node-a', 'link', 'set', 'eth0', 'down')
      await waitForInterfaces('eth1')
      await expectAnswers(macs[1] ?? '')
      const status = await lab.status('node-a')
      expect(status?.events.filter(event => event.type === 'addressConflict')).toEqual([])
      expect(await lab.metric('node-a', 'carillon_layer2_conflicts')).toBe(0)
    })

    it('answers only on the interfaces named in the L2Advertisement', async () => {
      await lab.edit(manifests.replace(l2('all'), l2('all', { interfaces: ['eth1'] })))
      await lab.start(['node-a'], quick)
      await waitForInterfaces('eth1')
      await expectAnswers(macs[1] ?? '')
      await lab.edit(manifests.replace(l2('all'), l2('all', { interfaces: ['eth0'] })))
      await waitForInterfaces('eth0')
      await expectAnswers(macs[0] ?? '')
    })

    it('does not answer on an interface that matches --exclude-interfaces', async () => {
      await lab.start(['node-a'], [...quick, '--exclude-interfaces', '^eth0$'])
      await waitForInterfaces('eth1')
      await expectAnswers(macs[1] ?? '')
    })
  })

  describe('when the interface changes', () => {
    it('announces again and answers after a link flap', async () => {
      await lab.start(['node-a'], quick)
      await waitForInterfaces('eth0')
      const mac = await lab.mac('node-a')
      await eventually('the initial gratuitous announcements', async () =>
        (await gratuitous()) === 9 ? true : undefined,
      )
      await lab.net.ipIn('node-a', 'link', 'set', 'eth0', 'down')
      await waitForInterfaces()
      // A wrong MAC address, which an announcement has to correct.
      await setStaleEntries('02:00:00:00:00:99')
      await lab.net.ipIn('node-a', 'link', 'set', 'eth0', 'up')
      await waitForInterfaces('eth0')
      await waitForNeighbourMac(mac)
      await expectAnswers(mac)
    })

    it('announces with the new MAC address when the interface changes it', async () => {
      await lab.start(['node-a'], quick)
      await waitForInterfaces('eth0')
      await setStaleEntries(await lab.mac('node-a'))
      const mac = '02:00:00:00:00:42'
      await lab.net.ipIn('node-a', 'link', 'set', 'eth0', 'address', mac)
      await waitForNeighbourMac(mac)
      await expectAnswers(mac)
    })

    it('announces on an interface that was deleted and recreated', async () => {
      await lab.start(['node-a'], quick)
      await waitForInterfaces('eth0')
      const old = await lab.mac('node-a')
      await lab.net.ipIn('node-a', 'link', 'del', 'eth0')
      await waitForInterfaces()
      await setStaleEntries(old)
      await lab.net.join('switch', 'node-a', ['10.77.0.11/24', 'fd77::11/64'])
      const mac = await lab.mac('node-a')
      expect(mac).not.toBe(old)
      await waitForInterfaces('eth0')
      await waitForNeighbourMac(mac)
      await expectAnswers(mac)
    })

    it('reports the node as ineligible without an interface, and announces once an interface appears', async () => {
      await lab.net.ipIn('node-a', 'link', 'del', 'eth0')
      await lab.start(['node-a'], quick)
      const obstacles = await lab.waitForStatus(
        'node-a',
        'the node to be ineligible',
        status => status.members[0]?.obstacles,
      )
      expect(obstacles).toMatchObject([
        { because: 'cannotAnnounce', duty: 'ipv4', message: expect.stringContaining('no interface') },
        { because: 'cannotAnnounce', duty: 'ipv6', message: expect.stringContaining('no interface') },
      ])
      await lab.net.join('switch', 'node-a', ['10.77.0.11/24', 'fd77::11/64'])
      await waitForInterfaces('eth0')
      await expectAnswers(await lab.mac('node-a'))
    })
  })
})
