// The settings of `carillon run` mean what they say: in its messages, across a reload, and on a NAT gateway.
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { serveWeb } from '../../support/lab/web.ts'

const poll = { timeout: 30_000, interval: 200 }

describeLab('the settings of a host', ['curl', 'nft', 'arping'], () => {
  it('are named as the user wrote them, by every command', { timeout: 300_000 }, async () => {
    await using site = await FileHosts.build('messages')
    const { lab } = site
    const vips = ['10.77.0.100', '10.77.0.101', '10.77.0.102', '10.77.0.103', '10.77.0.12', '192.0.2.53']
    const text = `
sticky:
bgp: { asn: 65001, peers: [{ address: 10.77.0.1, asn: 65000, nodes: [node-a, node-x] }] }
addresses:
  - { address: ${vips[0]}, bgp: false, preferredNodes: [node-a], onMove: /bin/false, onRelease: /missing }
  - { address: ${vips[1]}, bgp: false, nodes: [node-a.example.org] }
  - { address: ${vips[2]}%eth9, bgp: false }
  - { address: ${vips[3]}, bgp: false, strictHealthCheck: true, healthCheck: 'http://user:s3cret@127.0.0.1:1/' }
  - { address: ${vips[4]}, bgp: false }
  - { address: ${vips[5]}, layer2: false }`
    await site.start(text)
    await site.reload(
      ['node-b'],
      `${text.replace('sticky:', '').replace(`  - { address: ${vips[4]}, bgp: false }\n`, '')}\n  - 10.77.0.104`,
    )
    const status = async () => (await lab.carillon('node-a', 'status')).stdout
    await expect.poll(status, { ...poll, timeout: 90_000 }).toContain('different addresses')
    expect(await status()).toContain('sticky: has no value')
    expect(await status()).toMatch(
      /addresses\[1\]\.nodes: the host "node-a.example.org" .*did you mean node-a\?/,
    )

    await site.write(`${text}\nhealthChek: http://user:s3cret@127.0.0.1/`)
    const commands = [
      ...['status', 'members', 'events', 'doctor', 'bgp routes', 'bgp sessions', 'drain node-a --dry-run'],
      ...vips.flatMap(vip => [`where ${vip}`, `explain ${vip}`]),
      `validate ${site.path}`,
      `run ${site.path}`,
    ]
    // `drain` and `doctor` have flags of their own.
    // The event type `manifestsDiffer` is a released code, and keeps its spelling.
    const foreign =
      /address-\d|host-addresses|(?:L2|BGP)Advertisement|advertisements?\b|IPAddressPool|BGPPeer|Selectors|\bpool\b|manifests\b|s3cret|--(?!all\b|hold|release)[a-z]/
    const wrong = []
    for (const command of commands) {
      const { stdout, stderr } = await lab.carillon('node-a', ...command.split(' '))
      expect(stdout + stderr).not.toBe('')
      // What doctor has found in order, or has skipped, is about the host and not about its settings.
      const lines = (stdout + stderr).split('\n').filter(line => !/^(ok|skipped) /.test(line))
      for (const line of lines) if (foreign.test(line)) wrong.push(`${command}: ${line}`)
    }
    expect(wrong).toEqual([])
  })

  it('make an IPv6 VIP on its interface the source address only if the host has no other', async () => {
    await using site = await FileHosts.build('source', ['node-a'])
    const { lab } = site
    const [router, own, vip] = ['2001:db8::1', '2001:db8::8000', '2001:db8::2']
    const ip = (line: string) => lab.net.ipIn('node-a', '-6', ...line.split(' '))
    await lab.net.bridge('wan')
    await lab.net.host('provider')
    await lab.net.join('wan', 'provider', [`${router}/64`])
    await lab.net.join('wan', 'node-a', [`${own}/64`], 'eth1')
    await ip('address add 2001:db8:1::1/64 dev eth0 nodad')
    await ip('route add 2001:db8:2::/64 via fe80::1 dev eth1')
    const source = async (to: string) => /src (\S+)/.exec(await ip(`route get ${to}`))?.[1]
    const sources = () => Promise.all([router, '2001:db8:2::1'].map(source))
    const onWan = () => ip(`address show dev eth1 to ${vip}`)

    await site.start(`addresses: [{ address: '${vip}/64%eth1', onInterface: true }]`)
    await expect.poll(onWan, poll).toContain('nodad')
    expect(await sources()).toEqual([own, own])

    await ip('address add fd00:9::1/64 dev eth1 nodad')
    await ip(`address del ${own}/64 dev eth1`)
    await expect.poll(sources, poll).toEqual([vip, vip])

    await ip(`address add ${own}/64 dev eth1 nodad`)
    await expect.poll(sources, poll).toEqual([own, own])

    await lab.stop('node-a', 'SIGKILL')
    await expect.poll(onWan, { timeout: 11_000 }).not.toContain(vip)
  })

  it('get the first VIP and another key file by a reload, and report a refused one', async () => {
    await using site = await FileHosts.build('first-vip', ['node-a'])
    const { lab } = site
    await site.start('')
    const key = await lab.file('gossip.key', Buffer.alloc(32, 1).toString('base64'))
    const text = `keyFile: ${key}\naddresses: [10.77.0.100]`
    expect(await site.reload(['node-a'], text)).toEqual([''])
    await expect.poll(() => site.holders('10.77.0.100'), poll).toEqual(['node-a'])
    expect((await lab.carillon('node-a', 'status')).stdout).not.toContain('restart')

    expect(await site.reload(['node-a'], `${text}\nquorum: [node-a]`)).toEqual([
      'only a restart can change quorum and quorumLeaseMs\n',
    ])
    expect(await site.reload(['node-a'], `${text}\nhealthCheck:`)).toEqual([
      expect.stringContaining('has no value'),
    ])
    expect(await site.holders('10.77.0.100')).toEqual(['node-a'])
    expect(await lab.stop('node-a')).toBe(0)
  })

  it.each(['', ', preferredNodes: [node-a, node-b]'])(
    'keep a sync group and its role in place while a rolling reload changes its members%s',
    { timeout: 300_000 },
    async preference => {
      await using site = await FileHosts.build('groups')
      const textOf = (...hosts: readonly number[]) =>
        `hooksPerGroup: true\n${site.roleHooks}\naddresses:\n${hosts
          .map(host => `  - { address: 10.77.0.${host}, syncGroup: gateway${preference} }`)
          .join('\n')}`
      await site.start(textOf(240, 241))
      await pause(4000)
      const [owner = ''] = await site.holders('10.77.0.241')
      const standby = owner === 'node-a' ? 'node-b' : 'node-a'
      const calls = await site.calls()
      expect(calls[owner]?.at(-1)).toMatch(/^master/)

      // Each list has another first address, and the longer pause lets the hosts report their difference.
      const steps = [
        [[100, 240, 241], 12_000],
        [[101, 240, 241], 1000],
        [[102, 103, 241], 1000],
        [[241], 1000],
        [[241, 242], 1000],
      ] as const
      for (const [i, [hosts, ms]] of steps.entries())
        for (const node of i % 2 === 0 ? [standby, owner] : [owner, standby]) {
          await site.reload([node], textOf(...hosts))
          await pause(ms)
          expect(await site.holders('10.77.0.241')).toEqual([owner])
        }
      expect(await site.holders('10.77.0.242')).toEqual([owner])
      expect(await site.calls()).toEqual(calls)
      expect((await site.lab.carillon(owner, 'status')).stdout).toContain('gateway')
    },
  )

  it('put the VIP of a NAT gateway on its interface, where it expires after a crash', {
    timeout: 300_000,
  }, async () => {
    await using site = await FileHosts.build('nat')
    const { lab } = site
    await lab.net.bridge('wan')
    await lab.net.host('provider')
    await lab.net.join('wan', 'provider', ['203.0.113.1/24'])
    await lab.net.sysctl('provider', { 'net.ipv4.conf.all.rp_filter': 1 })
    await serveWeb(lab.net, 'provider')
    await lab.net.ipIn('client', 'route', 'add', 'default', 'via', '10.77.0.254')
    for (const node of lab.nodes) {
      await lab.net.join('wan', node, [], 'eth1')
      await lab.net.sysctl(node, { 'net.ipv4.ip_forward': 1 })
      const chain = 'chain out { type nat hook postrouting priority 100; oifname eth1 masquerade; }'
      await lab.run(node, 'nft', `table ip nat { ${chain}; }`)
    }
    const textOf = (onInterface: boolean) => `addresses:
  - { address: 10.77.0.254/24%eth0, syncGroup: gateway, preferredNodes: [node-a] }
  - { address: 203.0.113.2/24%eth1, syncGroup: gateway, onInterface: ${onInterface} }`
    const answer = async () => (await lab.client('curl', '-sm2', 'http://203.0.113.1/')).stdout.trim()
    const advice = async () => (await lab.carillon('node-b', 'doctor')).stdout.includes('onInterface: true')
    const onWan = async (node: string) =>
      (await lab.net.ipIn(node, 'address', 'show', 'eth1')).includes('203.0.113.2/')
    const neighbour = () => lab.net.ipIn('provider', 'neighbour', 'show', '203.0.113.2')

    await site.start(textOf(false))
    expect([await answer(), await advice()]).toEqual(['', true])
    await site.reload(lab.nodes, textOf(true))
    await expect.poll(answer, poll).toBe('provider')
    expect([await advice(), await onWan('node-a'), await onWan('node-b')]).toEqual([false, true, false])
    expect((await lab.carillon('node-a', 'status')).stdout).not.toMatch(/warning|fault|error/)

    await lab.stop('node-a', 'SIGKILL')
    await expect.poll(() => onWan('node-b'), poll).toBe(true)
    // After the first announcements, the kernel of the old owner wins the provider back.
    await pause(7000)
    await lab.net.ipIn(
      'provider',
      'neighbour',
      'replace',
      '203.0.113.2',
      'dev',
      'eth0',
      'lladdr',
      await lab.mac('node-a', 'eth1'),
      'nud',
      'reachable',
    )
    await expect.poll(() => onWan('node-a'), { timeout: 11_000 }).toBe(false)
    await expect.poll(neighbour, { timeout: 5000 }).toContain(await lab.mac('node-b', 'eth1'))
    expect(await answer()).toBe('provider')

    site.launch('node-a')
    await expect
      .poll(async () => [await onWan('node-a'), await onWan('node-b')], { timeout: 90_000 })
      .toEqual([true, false])
    expect(await answer()).toBe('provider')
  })
})
