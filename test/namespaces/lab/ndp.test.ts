import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, l2, l2Without, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = 'fd77::100'
const nodes = ['node-a', 'node-b', 'node-c']
const solicit = fileURLToPath(new URL('../../support/programs/solicit.py', import.meta.url))

describeLab('NDP announcements', ['ndisc6', 'ping', 'python3'], () => {
  let lab: SpeakerLab
  let owner = ''

  /** The nodes whose eth0 has joined the solicited-node multicast group of the VIP. */
  const listening = async (): Promise<readonly string[]> => {
    const found: string[] = []
    for (const name of nodes) {
      const { stdout } = await lab.net.exec(name, 'cat', ['/proc/net/igmp6'])
      if (/ eth0 +ff0200000000000000000001ff000100 /.test(stdout)) found.push(name)
    }
    return found
  }

  const addressState = async (): Promise<readonly string[]> => {
    const text = await lab.net.ipIn('client', '-j', 'addr', 'show', 'dev', 'eth0')
    const [link] = JSON.parse(text) as readonly { readonly addr_info: readonly Record<string, unknown>[] }[]
    return Object.keys(link?.addr_info.find(entry => entry.local === vip) ?? {})
  }

  beforeAll(async () => {
    const web = service('web', { addresses: [vip], spec: { ipFamilies: ['IPv6'] } })
    lab = await SpeakerLab.build('ndp', { nodes, manifests: cluster(nodes, web) })
    await lab.start(nodes, ['--garp-count', '2', '--garp-interval', '200'])
    owner = (await lab.waitForOwner('default/web', name => name !== null)) ?? ''
    await lab.waitForStatus(owner, 'the VIP to be announced', status =>
      status.announcers.some(announcer => announcer.status.some(({ state }) => state === 'announced')),
    )
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('only the owner answers neighbour solicitations', async () => {
    expect(nodes).toContain(owner)
    expect(await lab.ndisc(vip)).toEqual([await lab.mac(owner)])
    expect(await lab.ndisc('fd77::101')).toEqual([])
  })

  it('a client kernel resolves the VIP to the owner and reaches it', async () => {
    for (const name of nodes) await lab.net.serve(name, [vip])
    const { code, stdout } = await lab.client('ping', '-6', '-c', '1', '-W', '2', vip)
    expect(stdout).toContain('1 received')
    expect(code).toBe(0)
    expect(await lab.neighbour(vip)).toBe(await lab.mac(owner))
  })

  it('only the owner joins the solicited-node multicast group', async () => {
    expect(await listening()).toEqual([owner])
  })

  it('the owner answers unicast reachability probes', async () => {
    // No multicast: only an answer to a unicast probe can confirm the entry.
    await lab.net.sysctl('client', {
      'net.ipv6.neigh.eth0.delay_first_probe_time': 1,
      'net.ipv6.neigh.eth0.mcast_solicit': 0,
    })
    const mac = await lab.mac(owner)
    const before = await lab.metric(owner, 'metallb_layer2_responses_sent', vip)
    await lab.net.ipIn('client', 'neigh', 'replace', vip, 'lladdr', mac, 'nud', 'stale', 'dev', 'eth0')
    // The datagram uses the stale entry. UDP gives no reachability confirmation, so only the probe can
    // confirm it.
    await lab.client('python3', '-c', `import socket; socket.socket(10, 2).sendto(b"x", ("${vip}", 9))`)
    await eventually('the entry to become REACHABLE', async () => {
      const entry = await lab.neighbourEntry(vip)
      expect(entry).toMatchObject({ lladdr: mac })
      return entry?.state?.includes('REACHABLE') ? true : undefined
    })
    await eventually('the metric to count the reply', async () =>
      (await lab.metric(owner, 'metallb_layer2_responses_sent', vip)) > before ? true : undefined,
    )
    await lab.net.sysctl('client', { 'net.ipv6.neigh.eth0.mcast_solicit': 3 })
  })

  it('the owner answers a solicitation without a source link-layer address option', async () => {
    const { stdout } = await lab.client('python3', solicit, vip, 'eth0')
    // Flags: not a router, solicited, override.
    expect(stdout.trim()).toBe(`60 ${await lab.mac(owner)}`)
  })

  it('duplicate address detection for the VIP fails on a client', async () => {
    await lab.net.sysctl('client', { 'net.ipv6.conf.eth0.accept_dad': 1 })
    await lab.net.ipIn('client', 'addr', 'add', `${vip}/64`, 'dev', 'eth0')
    try {
      const state = await eventually('duplicate address detection to finish', async () => {
        const words = await addressState()
        return words.includes('dadfailed') || !words.includes('tentative') ? words : undefined
      })
      expect(state).toContain('dadfailed')
    } finally {
      await lab.net.ipIn('client', 'addr', 'del', `${vip}/64`, 'dev', 'eth0')
    }
  })

  it('unsolicited advertisements update clients after a handover, and the old owner leaves the group', async () => {
    await lab.client('ping', '-6', '-c', '1', '-W', '2', vip)
    expect(await lab.neighbour(vip)).toBe(await lab.mac(owner))
    const text = await lab.read()
    // The old owner must not answer a query either: only the new owner's announcement changes the entry.
    await lab.edit(text.replace(l2('all'), l2Without('all', owner)))
    const next = (await lab.waitForOwner('default/web', name => name !== null && name !== owner)) ?? ''
    const mac = await lab.mac(next)
    await eventually('the new MAC address in the neighbour table', async () =>
      (await lab.neighbour(vip)) === mac ? true : undefined,
    )
    await eventually('only the new owner to be in the multicast group', async () =>
      String(await listening()) === next ? true : undefined,
    )
    expect(await lab.ndisc(vip)).toEqual([mac])
    await lab.edit(text)
    await lab.waitForOwner('default/web', name => name === owner)
  })

  it('no node answers or stays in the multicast group after the Service is deleted', async () => {
    await lab.edit(cluster(nodes))
    await lab.waitForOwner('default/web', name => name === null)
    await eventually('all nodes to leave the multicast group', async () =>
      (await listening()).length === 0 ? true : undefined,
    )
    expect(await lab.ndisc(vip)).toEqual([])
  })
})
