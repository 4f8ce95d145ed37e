import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { inDefault, inSystem, KubeLab, system } from '../../support/lab/kube-lab.ts'
import { l2, node, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { broken, streamsWhile } from '../../support/lab/streams.ts'

const nodes = ['node-a', 'node-b']
const port = 8443
const [before, after] = ['2001:db8:1::', '2001:db8:2::'] as const
const [old, next] = [`${before}1:0`, `${after}1:0`] as const

const pool = `---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: home, annotations: { carillon.io/prefix-of: eth0 } }
spec: { addresses: ['::1:0/112'], autoAssign: true }
`
const ipv6Service = (name: string): string =>
  service(name, { spec: { ports: [{ port, protocol: 'TCP' }], ipFamilies: ['IPv6'] } })
const manifests = [pool, l2('all'), ...nodes.map(name => node(name)), ipv6Service('web')].join('')

/** A prefix block for radvd.conf. An old prefix is deprecated at once and expires after 15 s. */
const advertised = (prefix: string, isOld = false): string =>
  `prefix ${prefix}/64 { AdvPreferredLifetime ${isOld ? 0 : 10}; AdvValidLifetime 15; DecrementLifetimes ${isOld ? 'on' : 'off'}; };`

describeLab('IPv6 prefix change by the provider', ['radvd', 'nft'], () => {
  it('assigns an address from the new prefix at once, without interrupting connections to the old address', async () => {
    await using lab = await SpeakerLab.build('prefix', { nodes, manifests })
    const program = fileURLToPath(new URL('../../support/programs/stream-server.mjs', import.meta.url))
    for (const name of [...nodes, 'client'])
      await lab.net.sysctl(name, { 'net.ipv6.conf.eth0.accept_ra': 2, 'net.ipv6.conf.eth0.autoconf': 1 })
    for (const name of nodes) {
      const server = lab.net.spawn(name, process.execPath, [program, name, String(port)])
      if (server.stdout) await once(server.stdout, 'data')
    }
    await lab.net.host('router')
    await lab.net.join('switch', 'router', [])
    await lab.net.sysctl('router', { 'net.ipv6.conf.all.forwarding': 1 })
    const file = join(lab.folder, 'radvd.conf')
    const advertise = (...prefixes: readonly string[]): Promise<void> =>
      writeFile(
        file,
        `interface eth0 { AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4; ${prefixes.join(' ')} };`,
      )
    await advertise(advertised(before))
    const radvd = lab.net.spawn('router', 'radvd', ['-n', '-m', 'stderr', '-C', file, '-p', `${file}.pid`])

    const moves = join(lab.folder, 'moves.txt')
    const hook = `/bin/echo "$CARILLON_ADDRESS $CARILLON_TO" >> ${moves}`
    await lab.start(nodes, ['--accept', 'local', '--on-move', hook])
    const addresses = (name: string): Promise<string | undefined> =>
      lab.status(name).then(status => status?.services[0]?.addresses.join())
    const settled = (wanted: string): Promise<true> =>
      eventually(`the Service to have ${wanted}`, async () => {
        const all = await Promise.all(nodes.map(addresses))
        return all.every(actual => actual === wanted) || undefined
      })
    await settled(old)
    const owner = await lab.waitForOwner('default/web', name => name !== null)
    await eventually(
      'an NDP reply for the old address',
      async () => (await lab.ndisc(old)).length > 0 || undefined,
    )

    const downloads = await streamsWhile(lab.net, { to: old, port }, async () => {
      await advertise(advertised(after), advertised(before, true))
      radvd.kill('SIGHUP')
      await settled(`${next},${old}`)
      const fresh = await streamsWhile(lab.net, { to: next, port }, async () => {})
      expect(fresh).toHaveLength(20)
      expect(broken(fresh)).toEqual([])
    })
    expect(downloads).toHaveLength(20)
    expect(broken(downloads)).toEqual([])
    expect(new Set(downloads.flatMap(({ servers }) => servers))).toEqual(new Set([owner]))

    const { stdout } = await lab.carillon('node-a', 'explain', 'default/web')
    expect(stdout).toContain(next)
    await settled(next)
    expect(await lab.waitForOwner('default/web', name => name !== null)).toBe(owner)
    expect(await lab.ndisc(old)).toEqual([])
    expect((await readFile(moves, 'utf8')).trim().split('\n')).toEqual([
      `${old} ${owner}`,
      `${next} ${owner}`,
    ])
  })
})

/** A prefix with the default lifetimes of radvd: preferred for four hours, valid for a day. */
const longLived = (prefix: string): string => `prefix ${prefix}/64 {};`
const withdrawn = (prefix: string): string => `prefix ${prefix}/64 { AdvPreferredLifetime 0; };`

/** Adds a router. The returned function restarts its radvd with these prefixes, as after a power cut: nothing else is withdrawn. */
async function addRouter(
  lab: SpeakerLab,
  name: string,
): Promise<(...prefixes: readonly string[]) => Promise<void>> {
  await lab.net.host(name)
  await lab.net.join('switch', name, [])
  await lab.net.sysctl(name, { 'net.ipv6.conf.all.forwarding': 1 })
  const file = join(lab.folder, `${name}.conf`)
  let radvd: ChildProcess | undefined
  return async (...prefixes) => {
    if (radvd?.kill('SIGKILL')) await once(radvd, 'exit')
    await writeFile(file, `interface eth0 { AdvSendAdvert on; ${prefixes.join(' ')} };`)
    radvd = lab.net.spawn(name, 'radvd', ['-n', '-m', 'stderr', '-C', file, '-p', `${file}.pid`])
  }
}

async function enableSlaac(lab: SpeakerLab): Promise<void> {
  for (const name of nodes)
    await lab.net.sysctl(name, { 'net.ipv6.conf.eth0.accept_ra': 2, 'net.ipv6.conf.eth0.autoconf': 1 })
}

describeLab('expired IPv6 prefix', ['radvd', 'kubectl'], () => {
  it('every host, even after a restart, lists an expired prefix last and a returned prefix first', async () => {
    await using lab = await SpeakerLab.build('expired', { nodes, manifests })
    await enableSlaac(lab)
    const restartRouter = await addRouter(lab, 'router')
    const listed = (...wanted: readonly string[]): Promise<void> =>
      expect
        .poll(() => Promise.all(nodes.map(async name => (await lab.status(name))?.services[0]?.addresses)), {
          timeout: 60_000,
        })
        .toEqual(nodes.map(() => wanted))
    await restartRouter(longLived(before))
    await lab.start(nodes)
    await listed(old)
    await restartRouter(longLived(after))
    await listed(next, old)
    await restartRouter(longLived(before))
    await listed(old, next)
    await lab.stop('node-b')
    await lab.start(['node-b'], ['--gossip-join', '10.77.0.11'])
    await listed(old, next)
  })

  it('new Services in Kubernetes get no address from an expired prefix, but do from a second router', async () => {
    await using lab = await KubeLab.build('expiredk', nodes, [
      ...nodes.map(name => node(name)),
      inSystem(pool + l2('all')),
    ])
    await enableSlaac(lab.speakers)
    const restartRouter = await addRouter(lab.speakers, 'router')
    const restartSecondRouter = await addRouter(lab.speakers, 'router2')
    const third = '2001:db8:3::'
    /** Waits until a Service has addresses in exactly these prefixes, in this order. */
    const hasPrefixes = (name: string, ...wanted: readonly string[]): Promise<void> =>
      expect
        .poll(async () => (await lab.addresses(name)).map(ip => ip.replace(/::.*/, '::')), {
          timeout: 60_000,
          interval: 500,
        })
        .toEqual(wanted)
    /** Creates a Service once every speaker reports these prefixes as expired, and no others. */
    const create = async (name: string, ...expired: readonly string[]): Promise<void> => {
      const reported = async (speaker: string): Promise<readonly string[]> => {
        const state = ['configurationstate', `speaker-${speaker}`, '-n', system, '--ignore-not-found']
        const text = await lab.kubectl('get', ...state, '-o', 'jsonpath={..message}')
        return (text.match(/\S+(?=\/64 expired)/g) ?? []).toSorted()
      }
      await expect
        .poll(() => Promise.all(nodes.map(reported)), { timeout: 60_000, interval: 500 })
        .toEqual(nodes.map(() => expired))
      await lab.apply(inDefault(ipv6Service(name)))
    }
    await restartRouter(longLived(before))
    lab.controller(0)
    for (const name of nodes) lab.speaker(name)
    await create('first')
    await hasPrefixes('first', before)

    await restartRouter(longLived(after))
    await hasPrefixes('first', after, before)
    await create('replaced', before)
    await hasPrefixes('replaced', after)

    await restartRouter(longLived(before))
    await hasPrefixes('replaced', before, after)
    await create('returned', after)
    await hasPrefixes('returned', before)

    await restartSecondRouter(longLived(third))
    await hasPrefixes('first', third, before, after)
    await create('both', after)
    await hasPrefixes('both', third, before)

    await restartSecondRouter(withdrawn(third))
    await create('withdrawn', after, third)
    await hasPrefixes('withdrawn', before)
    await hasPrefixes('both', before, third)
  })
})
