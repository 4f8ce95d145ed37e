import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const vip = '10.77.0.100'
const second = 'fd77::100'
const before = '10.77.0.101'
const nodes = ['node-a', 'node-b', 'node-c']
const dual = { ipFamilyPolicy: 'PreferDualStack' }

describeLab('--accept local', ['arping', 'curl', 'nft'], () => {
  let lab: SpeakerLab

  /** The state that Carillon changes on a host: the addresses on lo and the ARP sysctls. */
  const traces = async (node: string): Promise<string> => {
    const addresses = await lab.net.ipIn(node, '-br', 'address', 'show', 'lo')
    const { stdout } = await lab.net.exec(node, 'sysctl', [
      '-n',
      'net.ipv4.conf.all.arp_ignore',
      'net.ipv4.conf.all.arp_announce',
    ])
    return `${addresses.trim().split(/\s+/).slice(2).join(' ')} ${stdout.trim().split('\n').join(' ')}`
  }
  const clean = '127.0.0.1/8 ::1/128 0 0'

  const get = async (address: string, ...from: readonly string[]): Promise<string> => {
    const { stdout } = await lab.client('curl', '-sS', '--max-time', '2', ...from, `http://${address}/`)
    return stdout.trim()
  }
  const ownerOf = (name: string): Promise<string | null> =>
    lab.waitForOwner(`default/${name}`, elected => elected !== null)
  const servedBy = (address: string, node: string | null): Promise<string> =>
    eventually(
      `${node} to serve ${address}`,
      () => get(address),
      server => server === node,
    )
  const start = async (node: string): Promise<void> => {
    await lab.start(
      [node],
      ['--accept', 'local', '--gossip-join', '10.77.0.11', '--gossip-join', '10.77.0.12'],
    )
    await lab.waitForCluster()
  }

  beforeAll(async () => {
    const web = service('web', { addresses: [vip, second], spec: dual })
    lab = await SpeakerLab.build('accept', { nodes, manifests: cluster(nodes, web) })
    for (const node of nodes) await serveWeb(lab.net, node)
    expect(await traces('node-a')).toBe(clean)
    await lab.start(nodes, ['--accept', 'local'])
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('serves IPv4 and IPv6 clients, and adds the VIP only on the owner', async () => {
    const owner = (await ownerOf('web')) ?? ''
    expect([await get(vip), await get(`[${second}]`)]).toEqual([owner, owner])
    expect(await lab.arping(vip)).toEqual([await lab.mac(owner)])
    // A node that has held the VIP while the cluster formed accepts it for another second.
    for (const node of nodes)
      await expect.poll(async () => (await traces(node)).includes(vip)).toBe(node === owner)
  })

  it('"carillon doctor" reports no problem', async () => {
    await expectSilentDoctor(lab, (await ownerOf('web')) ?? '')
  })

  it('restores the ARP sysctls by a dedicated fast poll after another program changes them', async () => {
    const { net } = lab
    // The fallback is the general poll every 10 s. It may repair one change in time, but not the next one.
    for (let i = 0; i < 2; i++) {
      await net.exec('node-a', 'sysctl', ['-qw', 'net.ipv4.conf.all.arp_ignore=0'])
      await eventually(
        'strict ARP',
        () => traces('node-a'),
        text => text.endsWith(' 1 2'),
        { withinMs: 5000 },
      )
    }
    const { stdout } = await net.exec('node-a', process.execPath, [bin, 'status', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ restored: [{ what: 'the settings of ARP', times: 2 }] })
  })

  it('blocks clients outside loadBalancerSourceRanges', async () => {
    const spec = { loadBalancerSourceRanges: ['10.77.0.0/25'] }
    await lab.edit(cluster(nodes, service('web', { addresses: [vip, second], spec: { ...dual, ...spec } })))
    await lab.net.ipIn('client', 'address', 'add', '10.77.0.200/24', 'dev', 'eth0')
    const getFrom = (from: string): Promise<string> => get(vip, '--interface', from)
    await eventually('the client to be blocked', async () =>
      (await getFrom('10.77.0.200')) === '' ? true : undefined,
    )
    expect(nodes).toContain(await getFrom('10.77.0.1'))
    await lab.edit(cluster(nodes, service('web', { addresses: [vip, second], spec: dual })))
    await eventually('the client to be allowed again', async () =>
      (await getFrom('10.77.0.200')) === '' ? undefined : true,
    )
    const { stdout } = await lab.net.exec('node-a', 'nft', ['list', 'tables'])
    expect(stdout).toBe('')
  })

  // A request that is in flight during the handover is reset. test/namespaces/dataplane/maintenance.test.ts counts lost connections.
  it('hands the VIP over when the owner is stopped, and cleans up the stopped host', async () => {
    const owner = (await ownerOf('web')) ?? ''
    await lab.stop(owner)
    const next = await lab.waitForOwner('default/web', elected => elected !== null && elected !== owner)
    await servedBy(vip, next)
    expect(await traces(owner)).toBe(clean)
    // A route that is left on lo would keep the former owner's own programs from the VIP.
    for (const address of [vip, `[${second}]`]) {
      const { stdout } = await lab.net.exec(owner, 'curl', ['-sS', '--max-time', '5', `http://${address}/`])
      expect(stdout.trim(), address).toBe(next)
    }
    await start(owner)
  })

  it('fails over when the owner crashes, and cleans up when the crashed host restarts', async () => {
    const owner = (await ownerOf('web')) ?? ''
    lab.signal(owner, 'SIGKILL')
    await lab.exited(owner)
    expect(await traces(owner)).toContain(vip)
    const next = await eventually('another host to answer', async () => {
      const name = await get(vip)
      return name !== owner && nodes.includes(name) ? name : undefined
    })
    // The crashed host still has the VIP on lo, but its kernel does not answer ARP for it.
    expect(await lab.arping(vip)).toEqual([await lab.mac(next)])
    await lab.edit(cluster(nodes))
    await start(owner)
    await eventually('the stale VIP to be removed', async () =>
      (await traces(owner)).includes(vip) ? undefined : true,
    )
    await lab.stop(owner)
    expect(await traces(owner)).toBe(clean)
    await start(owner)
  })

  it('removes the route of an IPv6 VIP that expired before a restart, and no other route', async () => {
    await lab.edit(cluster(nodes, service('web', { addresses: [vip, second], spec: dual })))
    const owner = (await ownerOf('web')) ?? ''
    await servedBy(`[${second}]`, owner)
    // FRR 10 does not redistribute an address with this flag.
    expect(await lab.net.ipIn(owner, '-6', 'address', 'show', 'lo')).not.toContain('noprefixroute')
    await lab.net.ipIn(owner, 'route', 'add', 'fd78::1', 'dev', 'lo', 'metric', '747200')
    await lab.net.ipIn(owner, 'address', 'add', 'fd78::2', 'dev', 'lo')

    await lab.stop(owner, 'SIGKILL')
    await expect.poll(() => traces(owner), { timeout: 15_000 }).not.toContain(second)
    await lab.edit(cluster(nodes))
    await start(owner)
    const routes = async (): Promise<unknown> =>
      (await lab.net.ipIn(owner, '-6', 'route', 'show', 'dev', 'lo')).match(/^fd\S+/gm)
    await expect.poll(routes).toEqual(['fd78::1', 'fd78::2'])
    await lab.net.ipIn(owner, 'route', 'delete', 'fd78::1')
    await lab.net.ipIn(owner, 'address', 'delete', 'fd78::2/128', 'dev', 'lo')
  })

  describe('with an address that was already on lo', () => {
    it('serves the address and does not remove it', async () => {
      for (const node of nodes) await lab.net.ipIn(node, 'address', 'add', `${before}/32`, 'dev', 'lo')
      await lab.edit(cluster(nodes, service('wiki', { addresses: [before] })))
      const owner = (await ownerOf('wiki')) ?? ''
      await servedBy(before, owner)
      await lab.edit(cluster(nodes))
      await lab.waitForOwner('default/wiki', elected => elected === null)
      await lab.stop(owner)
      expect(await traces(owner)).toContain(`${before}/32`)
    })
  })

  it('refuses to start without CAP_NET_ADMIN, and names the capability', async () => {
    const args = ['--bounding-set=-net_admin', process.execPath, 'packages/cli/bin/carillon.js']
    const run = ['run', '--manifests', lab.folder, '--accept', 'local', '--node', 'x', ...lab.keyFlags]
    const { code, stderr } = await lab.net.exec('client', 'setpriv', [...args, ...run])
    expect(code).toBe(1)
    expect(stderr).toContain('CAP_NET_ADMIN is missing')
  })

  it('enables strict ARP even in a container with a read-only /proc/sys', async () => {
    const readOnly = 'mount --bind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && exec "$@"'
    const run = ['run', '--manifests', lab.folder, '--accept', 'local', '--node', 'x', '--http', 'off']
    const args = ['--mount', 'sh', '-c', readOnly, 'sh', process.execPath, bin, ...run, ...lab.keyFlags]
    const settings = async (): Promise<string> => {
      const names = ['arp_ignore', 'arp_announce'].map(name => `net.ipv4.conf.eth0.${name}`)
      return (await lab.net.exec('client', 'sysctl', ['-n', ...names])).stdout
    }
    const before = await settings()
    const speaker = lab.net.spawn('client', 'unshare', args)
    await eventually('strict ARP', async () => (await settings()) === '1\n2\n' || undefined)
    const ended = once(speaker, 'exit')
    speaker.kill('SIGTERM')
    await ended
    expect(await settings()).toBe(before)
  })
})
