import { execPath } from 'node:process'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { snippets } from '../../../repository/docs/support/snippets.ts'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms } from '../../../support/peers/anycast/anycast-lab.ts'
import { bin, carillonRun } from '../../../support/peers/anycast/carillon-speakers.ts'
import { addressOf, type Host, hosts, site } from '../../../support/peers/anycast/site.ts'

const remedy = snippets('docs/network/bgp.md', "Clients in the hosts' subnet").join('')

describeLab("a client in the hosts' subnet", [...anycastPrograms, 'ping'], () => {
  let lab: AnycastLab

  /** Pings the VIP, and resolves to the client's next hop. On a veth, a connecting TCP socket would ignore a redirect. */
  async function nextHopAfterPings(): Promise<string> {
    await lab.net.exec('client', 'ping', ['-c', '3', '-i', '0.2', '-W', '1', site.vip])
    return JSON.parse(await lab.net.ipIn('client', '-json', 'route', 'get', site.vip))[0].gateway
  }

  const waitForRedirect = (): Promise<Host> =>
    eventually('a redirect to pin the client', async () => {
      const nextHop = await nextHopAfterPings()
      return hosts.find(host => addressOf(host) === nextHop)
    })

  /** Drains a host, and waits until the router has no route to the host, and the host has released the VIP. */
  async function drain(host: Host): Promise<void> {
    const command = lab.launch(host, [execPath, bin, 'drain', host, '--hold'], { name: 'drain' })
    expect(await command.exited, command.log).toBe(0)
    await lab.waitForNextHops(hosts.filter(other => other !== host))
    await eventually(
      `${host} to release the VIP`,
      () => lab.localAddresses(host),
      addresses => !addresses.includes(site.vip),
    )
  }

  const canConnect = async (): Promise<boolean> => {
    const command = ['2', 'bash', '--norc', '-c', `: </dev/tcp/${site.vip}/80`]
    const { code } = await lab.net.exec('client', 'timeout', command)
    return code === 0
  }

  beforeEach(async () => {
    lab = await AnycastLab.build('redirects', { router: 'frr' })
    await lab.addLink('client', 'eth1', ['10.82.0.99/24'])
    await lab.net.ipIn('client', 'route', 'replace', 'default', 'via', site.gateway)

    // These are the defaults of Linux. A namespace would inherit this machine's IPv4 settings.
    await lab.net.sysctl('router', {
      'net.ipv4.conf.all.send_redirects': 1,
      'net.ipv4.conf.eth0.send_redirects': 1,
    })
    await lab.net.sysctl('client', {
      'net.ipv4.ip_forward': 0,
      'net.ipv4.conf.eth1.accept_redirects': 1,
      'net.ipv4.conf.eth1.shared_media': 1,
    })
    for (const host of hosts) await lab.net.sysctl(host, { 'net.ipv4.ip_forward': 0 })

    await lab.startSpeakers(carillonRun({ vip: { layer2: false } }))
  })

  afterEach(() => lab[Symbol.asyncDispose]())

  it('is pinned to one host by an ICMP redirect, and cannot connect after a drain of that host', async () => {
    const pinned = await waitForRedirect()
    expect(await canConnect()).toBe(true)

    await drain(pinned)

    expect(await canConnect()).toBe(false)
    expect(await nextHopAfterPings()).toBe(addressOf(pinned))
  })

  it("loses no new connection in a drain after the guide's remedy", async () => {
    const pinned = await waitForRedirect()
    await lab.run('router', 'sh', '-ec', remedy)
    await lab.net.ipIn('client', 'route', 'flush', 'cache')
    expect(await nextHopAfterPings()).toBe(site.gateway)

    const traffic = await lab.trafficDuring(() => drain(pinned))

    expect(traffic).toMatchObject({ lost: 0, servers: hosts })
    expect(await nextHopAfterPings()).toBe(site.gateway)
  })
})
