import { expect, it } from 'vitest'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'

const vip = '10.77.0.100'
const poll = { timeout: 30_000, interval: 200 }

describeLab('the kernel state of a VIP', ['nft'], () => {
  it('has a second gossip socket only once a reload has added a route that covers the peer', async () => {
    await using site = await FileHosts.build('vip-routes')
    const { lab } = site
    const file = (routes: string) =>
      `addresses: [{ address: ${vip}, preferredNodes: node-a, routes: [${routes}] }]`
    const routes = () => lab.net.ipIn('node-a', 'route')
    const sockets = () => lab.run('node-a', 'ss', '-Hlun', 'sport', '7946')
    const pinned = `${lab.address('node-a')}:7946`
    await site.start(file('{ to: default, via: 198.51.100.1 }, { to: 198.51.100.1/32, interface: eth0 }'))
    await expect.poll(routes, poll).toContain('default via 198.51.100.1')
    expect(await sockets()).not.toContain(pinned)

    await site.reload(lab.nodes, file('{ to: 10.77.0.0/24, interface: eth0 }'))
    await expect.poll(sockets, poll).toContain(pinned)
  })

  it("loses a killed process's reply filter to the next process, even one without that VIP", async () => {
    await using site = await FileHosts.build('stale-filter', ['node-a'])
    const { lab } = site
    const tables = () => lab.run('node-a', 'nft', 'list', 'tables')
    const addresses = () => lab.net.ipIn('node-a', 'address', 'show', 'eth0')
    await site.start(`addresses: [{ address: ${vip}%eth0, onInterface: true }]`)
    await expect.poll(addresses, poll).toContain(vip)
    expect(await tables()).toContain('carillon-replies-7946')
    lab.signal('node-a', 'SIGKILL')

    await site.start('')
    await expect.poll(tables, poll).not.toContain('carillon-replies-7946')
    expect(await addresses()).not.toContain(vip)
  })
})
