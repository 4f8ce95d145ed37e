import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { during } from '../../support/lab/during.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const vip = '10.77.0.100'
const second = 'fd77::100'
const nodes = ['node-a', 'node-b', 'node-c']

/** An EndpointSlice on port 8080, from pairs of node name and address. */
const slice = (
  name: string,
  addressType: string,
  ends: readonly (readonly [string, string])[],
  conditions: object = { ready: true },
): string => `---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: ${name}, labels: { kubernetes.io/service-name: web } }
addressType: ${addressType}
ports: [{ port: 8080, protocol: TCP }]
endpoints: ${JSON.stringify(ends.map(([nodeName, address]) => ({ addresses: [address], nodeName, conditions })))}
`

describeLab('--accept forward', ['arping', 'curl', 'nft'], () => {
  let lab: SpeakerLab
  const stopWeb = new Map<string, () => void>()
  const web = (targetPort: number, spec: object = {}): string =>
    service('web', {
      addresses: [vip, second],
      spec: {
        ipFamilyPolicy: 'PreferDualStack',
        ports: [{ port: 80, targetPort, protocol: 'TCP' }],
        ...spec,
      },
    })
  const get = async (address: string, ...from: readonly string[]): Promise<string> =>
    (await lab.client('curl', '-sSm', '2', ...from, `http://${address}/`)).stdout.trim()
  /** Waits until the nftables rules of every running host contain `text`. */
  const waitForRules = (text: string): Promise<true> =>
    eventually(`nftables rules with ${text}`, async () => {
      for (const node of nodes) {
        const { stdout } = await lab.net.exec(node, 'nft', ['list', 'table', 'inet', 'carillon'])
        if (lab.pid(node) !== undefined && !stdout.includes(text)) return undefined
      }
      return true
    })
  const owner = async (): Promise<string> =>
    (await lab.waitForOwner('default/web', host => host !== null)) ?? ''
  const addressOf = (node: string): string => `10.77.0.1${nodes.indexOf(node) + 1}`
  const rules = async (node: string): Promise<string> =>
    (await lab.net.exec(node, 'nft', ['list', 'tables'])).stdout.trim()

  beforeAll(async () => {
    lab = await SpeakerLab.build('forward', { nodes, manifests: cluster(nodes, web(8080)) })
    for (const node of nodes) {
      stopWeb.set(node, await serveWeb(lab.net, node, 8080))
      await lab.net.sysctl(node, { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
    }
    await lab.start(nodes, ['--accept', 'forward'])
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('forwards to the local backend of the owner when the manifests have no endpoints', async () => {
    const name = await owner()
    await eventually('the owner to answer', async () => ((await get(vip)) === name ? true : undefined))
    expect(await get(`[${second}]`)).toBe(name)
    expect((await lab.client('ping', '-c1', '-W2', vip)).code).toBe(0)
    expect(await lab.arping(vip)).toEqual([await lab.mac(name)])
  })

  it('"carillon doctor" reports no problem', async () => {
    await expectSilentDoctor(lab, await owner())
  })

  it('blocks clients outside loadBalancerSourceRanges', async () => {
    const loadBalancerSourceRanges = ['10.77.0.0/25', 'fd77::/121']
    await lab.edit(cluster(nodes, web(8080, { loadBalancerSourceRanges })))
    await waitForRules('10.77.0.0-10.77.0.127')
    await lab.net.ipIn('client', 'address', 'add', '10.77.0.200/24', 'dev', 'eth0')
    await lab.net.ipIn('client', 'address', 'add', 'fd77::200/64', 'dev', 'eth0', 'nodad')
    for (const [address, allowed, refused] of [
      [vip, '10.77.0.1', '10.77.0.200'],
      [`[${second}]`, 'fd77::1', 'fd77::200'],
    ] as const) {
      expect(nodes).toContain(await get(address, '--interface', allowed))
      expect(await get(address, '--interface', refused)).toBe('')
    }
  })

  // The diagnosis uses packet counts since its last poll, so no earlier test may forward to another host.
  it('reports which firewall drops connections to other hosts', async () => {
    const name = await owner()
    const [far = ''] = nodes.filter(host => host !== name)
    const iptables = (line: string) => lab.net.exec(name, 'iptables', line.split(' '))
    // Docker creates these rules when it enables IP forwarding.
    for (const line of ['-P FORWARD DROP', '-N DOCKER-USER', '-A FORWARD -j DOCKER-USER'])
      await iptables(line)
    await lab.edit(cluster(nodes, web(8080), slice('web-4', 'IPv4', [[far, addressOf(far)]])))
    const diagnosis = 'Docker drops connections to endpoints on other hosts'
    await eventually('the report about Docker', async () =>
      (await get(vip)) === '' && (await lab.carillon(name, 'where', vip)).stdout.includes(diagnosis)
        ? true
        : undefined,
    )
    await iptables('-I DOCKER-USER -m conntrack --ctstate DNAT -j ACCEPT')
    expect(await get(vip)).toBe(far)
    await lab.net.exec(name, 'nft', ['delete', 'table', 'ip', 'filter'])
  })

  it('keeps a client on the same endpoint with sessionAffinity ClientIP until that endpoint is removed', async () => {
    const affinity = web(8080, { sessionAffinity: 'ClientIP' })
    const all = nodes.map((node, i) => [node, `10.77.0.1${i + 1}`] as const)
    await lab.edit(cluster(nodes, affinity, slice('web-4', 'IPv4', all)))
    await waitForRules('10.77.0.13:8080')
    const chosen = await get(vip)
    expect(nodes).toContain(chosen)
    const [other] = all.filter(([node]) => node !== chosen)
    await lab.edit(
      cluster(
        nodes,
        affinity,
        slice(
          'web-4',
          'IPv4',
          all.filter(endpoint => endpoint !== other),
        ),
      ),
    )
    await eventually('the endpoint to be removed from the rules', async () => {
      const { stdout } = await lab.net.exec(chosen, 'nft', ['list', 'table', 'inet', 'carillon'])
      return stdout.includes(`${other?.[1]}:8080`) ? undefined : true
    })
    for (let i = 0; i < 10; i++) expect(await get(vip)).toBe(chosen)
    await lab.edit(
      cluster(
        nodes,
        affinity,
        slice(
          'web-4',
          'IPv4',
          all.filter(([node]) => node !== chosen),
        ),
      ),
    )
    await eventually('the client to reach another endpoint', async () =>
      [chosen, ''].includes(await get(vip)) ? undefined : true,
    )
  })

  it.each(['Cluster', 'Local'])(
    'falls back to a terminating endpoint if no endpoint is ready (%s)',
    async policy => {
      const ending = { ready: false, serving: true, terminating: true }
      const spec = { externalTrafficPolicy: policy }
      await lab.edit(
        cluster(nodes, web(8080, spec), slice('web-4', 'IPv4', [['node-b', '10.77.0.12']], ending)),
      )
      await eventually('the terminating endpoint to answer', async () =>
        (await get(vip)) === 'node-b' ? true : undefined,
      )
      for (let i = 0; i < 10; i++) expect(await get(vip)).toBe('node-b')
    },
  )

  it('serves a client that reuses a source port tracked by conntrack before the rules existed', async () => {
    await lab.edit(cluster(nodes, web(8080)))
    const name = await owner()
    await eventually('the owner to answer', async () => ((await get(vip)) === name ? true : undefined))
    // The client resets the connection, so that its source port is free at once.
    const connectScript = `require('node:net').connect({ host: '${vip}', port: 80, localPort: 40000, timeout: 2000 })
      .on('timeout', () => process.exit(1)).on('connect', function () { this.resetAndDestroy() })`
    const call = async (): Promise<number> => (await lab.client(process.execPath, '-e', connectScript)).code
    await lab.stop(name)
    // Like any stateful firewall, this rule enables connection tracking.
    await lab.net.exec(name, 'nft', [
      'add table ip own; add chain ip own seen { type filter hook forward priority 0; }; add rule ip own seen ct state new',
    ])
    const neighbour = ['neighbour', 'replace', vip, 'dev', 'eth0', 'lladdr', await lab.mac(name)]
    await lab.net.ipIn('client', ...neighbour, 'nud', 'permanent')
    expect(await call()).toBe(0)
    await lab.start([name], ['--accept', 'forward'])
    await waitForRules(vip)
    expect(await call()).toBe(0)
    await lab.net.ipIn('client', 'neighbour', 'delete', vip, 'dev', 'eth0')
    await lab.net.exec(name, 'nft', ['delete', 'table', 'ip', 'own'])
  })

  it('moves a continuous UDP flow to another endpoint when its endpoint is removed', async () => {
    const serverScript = `require('node:dgram').createSocket('udp4').bind(5353)
      .on('message', function (_, { port, address }) { this.send(process.argv[1], port, address) })`
    for (const node of nodes) lab.net.spawn(node, process.execPath, ['-e', serverScript, node])
    const dns = '10.77.0.102'
    const served = (...by: readonly string[]): string => {
      const ports = [{ port: 53, targetPort: 5353, protocol: 'UDP' }]
      const ends = slice(
        'dns',
        'IPv4',
        by.map(node => [node, addressOf(node)] as const),
      )
      const own = ends
        .replace('service-name: web', 'service-name: dns')
        .replace('8080, protocol: TCP', '5353, protocol: UDP')
      return cluster(nodes, web(8080), service('dns', { addresses: [dns], spec: { ports } }), own)
    }
    await lab.edit(served(...nodes))
    const clientScript = `const socket = require('node:dgram').createSocket('udp4').bind(40000)
      socket.on('message', text => process.stdout.write(text + ' '))
      setInterval(() => socket.send('?', 53, process.argv[1]), 20)`
    const client = lab.net.spawn('client', process.execPath, ['-e', clientScript, dns])
    let responses = ''
    client.stdout?.on('data', (chunk: Buffer) => {
      responses += chunk.toString()
    })
    const last = (): string => responses.trim().split(' ').at(-1) ?? ''
    const chosen = await eventually('an answer', () => last() || undefined)
    await lab.edit(served(...nodes.filter(node => node !== chosen)))
    await eventually('another endpoint to answer', () => last() !== chosen || undefined)
    client.kill('SIGKILL')
  })

  it('skips and reports an endpoint that refuses connections, until it recovers', async () => {
    const name = await owner()
    const [far = '', other = ''] = nodes.filter(host => host !== name)
    const ends = [far, other].map(host => [host, addressOf(host)] as const)
    await lab.edit(cluster(nodes, web(8080), slice('web-4', 'IPv4', ends)))
    await waitForRules(`${addressOf(other)} . 8080`)
    stopWeb.get(other)?.()
    await lab.waitForStatus(name, 'a report of the failing endpoint', ({ announcers }) =>
      JSON.stringify(announcers).includes(`port 8080 of ${addressOf(other)} refuses connections`),
    )
    for (let i = 0; i < 10; i++) expect(await get(vip)).toBe(far)
    stopWeb.set(other, await serveWeb(lab.net, other, 8080))
    await eventually('the recovered endpoint to get connections', async () =>
      (await get(vip)) === other ? true : undefined,
    )
  })

  it('forwards to endpoints on other hosts, also during a handover', async () => {
    const name = await owner()
    const far = nodes.filter(host => host !== name)
    const ends = (prefix: string) => far.map(host => [host, `${prefix}${nodes.indexOf(host) + 1}`] as const)
    await lab.edit(
      cluster(
        nodes,
        web(8080),
        slice('web-4', 'IPv4', ends('10.77.0.1')),
        slice('web-6', 'IPv6', ends('fd77::1')),
      ),
    )
    for (const address of [vip, `[${second}]`]) {
      const responses = new Set<string>()
      await eventually(`both endpoints to answer at ${address}`, async () => {
        responses.add(await get(address))
        return far.every(host => responses.has(host)) ? true : undefined
      })
    }
    const answers: string[] = []
    await during(lab.stop(name), async () => answers.push(await get(vip)))
    expect(answers.filter(host => !nodes.includes(host))).toEqual([])
    expect(far).toContain(await get(vip))
    expect(await rules(name)).toBe('')
    expect(await rules(far[0] ?? '')).toContain('table inet carillon')
  })

  it('leaves other ports reachable when a Service uses an address of the host', async () => {
    const [name = ''] = nodes.filter(host => lab.pid(host) !== undefined)
    await lab.net.ipIn(name, 'address', 'add', '10.77.0.101/32', 'dev', 'eth0')
    await lab.edit(cluster([], service('wiki', { addresses: ['10.77.0.101'] })))
    await eventually('the rules of the Service', async () => {
      const { stdout } = await lab.net.exec(name, 'nft', ['list', 'table', 'inet', 'carillon'])
      return stdout.includes('10.77.0.101 . tcp . 80') ? true : undefined
    })
    expect(await get('10.77.0.101:8080')).toBe(name)
  })

  it('refuses to start without CAP_NET_ADMIN, and names the capability', async () => {
    const args = ['--bounding-set=-net_admin', process.execPath, 'packages/cli/bin/carillon.js']
    const run = ['run', '--manifests', lab.folder, '--accept', 'forward', '--node', 'x', ...lab.keyFlags]
    const { code, stderr } = await lab.net.exec('client', 'setpriv', [...args, ...run])
    expect(code).toBe(1)
    expect(stderr).toContain('CAP_NET_ADMIN')
  })
})
