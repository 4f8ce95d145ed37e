import { setTimeout as pause } from 'node:timers/promises'
import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { serveWeb } from '../../support/lab/web.ts'

const [vip, second] = ['10.77.0.100', '10.77.0.101']
const nodes = ['node-a', 'node-b']
const poll = { timeout: 30_000, interval: 200 }

/** Hosts that share one configuration file, whose hooks append "ROLE VIP" to a log for each host. */
async function hosts(text: string, names = nodes) {
  const site = await FileHosts.build('config', names)
  await site.start(`${site.roleHooks}\n${text}`)
  return {
    lab: site.lab,
    write: (body: string) => site.write(`${site.roleHooks}\n${body}`),
    launch: (node: string) => site.launch(node),
    calls: async (node: string) => (await site.calls())[node] ?? [],
    holds: async (node: string, address = vip) => (await site.holders(address)).includes(node),
    [Symbol.asyncDispose]: () => site[Symbol.asyncDispose](),
  }
}

describeLab('carillon run with a configuration file', ['curl', 'nft'], () => {
  it('adds a VIP by a reload under load, and keeps running with an invalid file', async () => {
    const entry = `addresses:\n  - { address: ${vip}, preferredNodes: node-a }`
    await using site = await hosts(entry)
    const { lab, write, calls, holds } = site
    for (const node of nodes) await serveWeb(lab.net, node)
    await expect.poll(() => calls('node-a'), poll).toContain(`master ${vip}`)
    await pause(2500)
    const before = await Promise.all(nodes.map(calls))
    const { failures, answered } = await requestsWhile(lab.net, 'client', `http://${vip}/`, async () => {
      await write(`${entry}\n  - { address: ${second}, preferredNodes: node-b, healthCheck: /bin/true }`)
      for (const node of ['node-b', 'node-a']) {
        lab.signal(node, 'SIGHUP')
        await pause(2000)
      }
      await write(`${entry}\nstickey: true`)
      lab.signal('node-b', 'SIGHUP')
      await expect
        .poll(async () => (await lab.carillon('node-b', 'status')).stdout, poll)
        .toContain('did you mean sticky?')
    })
    expect([failures, answered > 0, await holds('node-b', second)]).toEqual([[], true, true])
    expect(await Promise.all(nodes.map(calls))).toEqual([
      before[0],
      [...(before[1] ?? []), `master ${second}`],
    ])
    await write(entry)
    for (const node of nodes) lab.signal(node, 'SIGHUP')
    await expect.poll(async () => (await calls('node-b')).at(-1), poll).toBe(`backup ${second}`)
  })

  it('starts and reloads without the VIPs past a limit, and keeps the served VIPs', async () => {
    await using site = await FileHosts.build('limit', ['node-a'])
    const ipv6 = Array.from({ length: 3001 }, (_, i) => `2001:db8::${i + 1}`)
    const file = (addresses: readonly string[]) => `addresses: ${JSON.stringify(addresses)}`
    const status = async () => (await site.lab.carillon('node-a', 'status')).stdout
    await site.start(file(ipv6))
    await expect.poll(status, poll).toContain('2001:db8::3001 is refused')

    const [result] = await site.reload(['node-a'], file([...ipv6.toReversed(), vip]))
    expect(result).toMatch(/^.*addresses\[0\].address: 2001:db8::3001 is refused.*\n$/)
    // In a long list, an IPv4 VIP is a local route, and no address of lo.
    const routes = () => site.lab.net.ipIn('node-a', '-4', 'route', 'show', 'table', 'all')
    await expect.poll(routes, poll).toContain(`local ${vip} `)
    // The kernel takes seconds to add 3,000 addresses.
    await expect.poll(() => site.holders('2001:db8::3000'), poll).toEqual(['node-a'])
    expect(await site.holders('2001:db8::3001')).toEqual([])
  })

  it("gives the owner the VIPs' routes, which expire with a killed speaker, as a long list of VIPs does", async () => {
    const many = Array.from({ length: 200 }, (_, i) => `10.78.0.${i + 1}`)
    await using site = await hosts(
      `addresses:
  - { address: 203.0.113.2/24%eth0, routes: [{ to: 198.51.100.0/24, via: 203.0.113.1 }] }
  - { address: "2001:db8::2/64%eth0", routes: [{ to: default, via: "2001:db8::1" }] }
${many.map(address => `  - ${address}`).join('\n')}`,
      ['node-a'],
    )
    const { lab } = site
    const routes = async () =>
      (await lab.net.ipIn('node-a', 'route', 'show', 'table', 'all')).replace(/.*expires (-\d+|0)sec.*/g, '')
    const expected = [
      '203.0.113.0/24 dev eth0',
      '198.51.100.0/24 via 203.0.113.1',
      '2001:db8::/64 dev eth0',
      'default via 2001:db8::1',
      'local 10.78.0.99 ',
    ]
    for (const route of expected) await expect.poll(routes, poll).toContain(route)
    const [, routed = ''] = /local (10\.78\S+) dev carillon-vips/.exec(await routes()) ?? []
    await serveWeb(lab.net, 'node-a')
    await lab.net.ipIn('client', 'route', 'add', '10.78.0.0/24', 'dev', 'eth0')
    expect((await lab.client('curl', '-sm5', `http://${routed}/`)).stdout).toContain('node-a')
    await lab.run(
      'node-a',
      process.execPath,
      '-e',
      `net.createServer().listen(81, '${routed}', () => process.exit())`,
    )
    lab.signal('node-a', 'SIGKILL')
    await expect.poll(routes, { timeout: 11_000 }).not.toMatch(/203\.0\.113|198\.51|2001:db8|10\.78\./)
  })

  it('leaves no host in the wrong role after 20 random fault histories', { timeout: 600_000 }, async () => {
    await using site = await hosts(`sticky: true\naddresses: ${vip}`)
    const { lab, launch, calls, holds } = site
    const random = seededRandom(1)
    const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)] as T
    const restart = (signal: NodeJS.Signals) => async (node: string) => {
      await lab.stop(node, signal)
      return () => launch(node)
    }
    const faults = [
      restart('SIGKILL'),
      restart('SIGKILL'),
      restart('SIGTERM'),
      async (node: string) => lab.disconnect(node).then(() => () => lab.reconnect(node)),
      async (node: string) => lab.setCarrier(node, 'down').then(() => () => lab.setCarrier(node, 'up')),
    ]
    const roles = async () =>
      Promise.all(
        nodes.map(
          async node => `${await holds(node)} ${(await calls(node)).at(-1)?.startsWith('master') === true}`,
        ),
      )
    for (let history = 0; history < 20; history++) {
      const ends = []
      for (const node of pick([['node-a'], ['node-b'], nodes, nodes.toReversed()])) {
        ends.push(await pick(faults)(node))
        await pause(1600 * random())
      }
      for (const end of ends) await end()
      await lab.waitForCluster()
      await expect.poll(async () => (await roles()).sort(), poll).toEqual(['false false', 'true true'])
    }
  })

  it('holds a leased VIP only with a quorum, and names the missing voters', async () => {
    const voters = [...nodes, 'node-c']
    await using site = await hosts(
      `quorum: [${voters}]\naddresses:\n  - { address: ${vip}, lease: true, nodes: [${nodes}], preferredNodes: node-a }`,
      voters,
    )
    const { lab, holds, calls, launch } = site
    // A leased VIP is sticky, so node-b keeps it if that host has started first.
    await lab.stop('node-b')
    await expect.poll(() => holds('node-a'), poll).toBe(true)
    launch('node-b')
    const verdict = async () => (await lab.status('node-b'))?.services[0]?.verdicts?.[0]
    await expect.poll(verdict, poll).toMatchObject({ state: 'serving', nodes: ['node-a'] })
    await expect.poll(() => calls('node-a'), poll).toContain(`master ${vip}`)
    await lab.stop('node-a')
    // The stopped host is a voter too.
    await expect.poll(verdict, poll).toMatchObject({ state: 'degraded', nodes: ['node-b'] })
    expect([
      await holds('node-b'),
      (await calls('node-a')).at(-1),
      await lab.run('node-a', 'nft', 'list', 'tables'),
    ]).toEqual([true, `backup ${vip}`, ''])
    await lab.stop('node-c', 'SIGKILL')
    await expect
      .poll(async () => (await lab.carillon('node-b', 'status')).stdout, poll)
      .toContain('missing voters: node-a, node-c')
    await expect.poll(() => holds('node-b'), poll).toBe(false)
  })
})
