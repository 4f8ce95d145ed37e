import { fileURLToPath } from 'node:url'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type Requests, requestsWhile } from '../../support/cluster/requests.ts'
import { eventually } from '../../support/eventually.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'
import { installKey, keyFile } from './support/gossip-key.ts'

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const vip = '192.168.1.240'
const names = ['host-a', 'host-b'] as const
type Name = (typeof names)[number]
const addressOf = (name: Name): string => `192.168.1.${names.indexOf(name) + 1}`

/** A Service with endpoints on both hosts and a targetPort that differs from its port. */
const manifests = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: first }
spec: { addresses: [${vip}/32], autoAssign: true }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: all }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: LoadBalancer, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: web, labels: { kubernetes.io/service-name: web } }
addressType: IPv4
ports: [{ port: 8080, protocol: TCP }]
endpoints:
${names.map(name => `- { addresses: [${addressOf(name)}], nodeName: ${name} }`).join('\n')}
`
const service = `[Service]
Environment="CARILLON_OPTIONS=${names.map(name => `--gossip-join ${addressOf(name)}`).join(' ')} --gossip-key-file ${keyFile}"
Environment=CARILLON_ACCEPT=forward
AmbientCapabilities=CAP_NET_ADMIN
`

/** A WireGuard tunnel for all traffic, with no peer at the other end. */
const tunnel = `[Interface]
PrivateKey = $(wg genkey)
Address = 10.99.0.2/24
[Peer]
PublicKey = $(wg genkey | wg pubkey)
Endpoint = 192.168.1.9:51820
AllowedIPs = 0.0.0.0/0
`

/** Prints the host state that Carillon may change. Routes via wg0 are omitted: its address changes on each start. */
const traces = `(nft list tables; ip address show lo; ip rule; ip -6 rule; ip route show table all; ip -6 route show table all
  sysctl --all --pattern '^net\\.ipv[46]\\.(ip_forward|conf\\.(all|lo|eth0)\\.)' 2>/dev/null) | grep -v 'dev wg0' | sort`

const programs = ['dockerd', 'ufw', 'wg-quick', 'wireguard-go', 'dpkg-deb', 'curl', 'nft', 'nsenter']

describeLab('alongside Docker, ufw and a full WireGuard tunnel', programs, () => {
  const net = new LabNet('beside')
  const hosts = new Map<Name, SystemdHost>()
  const before = new Map<Name, string>()
  let upgrade = ''

  const on = (name: Name, line: string): Promise<string> => (hosts.get(name) as SystemdHost).must(line)
  const write = (path: string, text: string): string => `cat >${path} <<END\n${text}END\n`
  const statusOf = (name: Name): Promise<string> => on(name, 'carillon status')
  /** The owner of the VIP, once both hosts are members and agree. */
  const owner = (): Promise<Name> =>
    eventually('both hosts to agree on the owner', async () => {
      const texts = await Promise.all(names.map(name => statusOf(name).catch(() => '')))
      return names.find(name =>
        texts.every(text => text.includes(`${vip}  ${name} `) && text.includes('2 of 2')),
      )
    })
  /** Sends requests to the VIP while commands run on its owner, and returns the results. */
  const requests = async (...lines: readonly string[]): Promise<Requests> => {
    const name = await owner()
    const found = await requestsWhile(net, 'client', `http://${vip}/`, async () => {
      for (const line of lines) await on(name, line)
      await owner()
    })
    expect(found.answered).toBeGreaterThan(0)
    return found
  }

  beforeAll(async () => {
    // Each host has this checkout at /srv/checkout.
    const [first, next] = (await debianPackages()).map(path => path.replace(repository, '/srv/checkout/'))
    upgrade = `dpkg --install ${next}`
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    await Promise.all(
      names.map(async name => {
        await net.host(name)
        await net.join('switch', name, [`${addressOf(name)}/24`])
        await net.ipIn(name, 'route', 'add', 'default', 'via', '192.168.1.9')
        await serveWeb(net, name, 8080)
        hosts.set(name, await SystemdHost.start(net, name))
        await on(name, write('/etc/wireguard/wg0.conf', tunnel))
        // Docker enables IP forwarding, and drops forwarded packets that are not for its containers.
        await on(name, 'systemctl start docker && wg-quick up wg0')
        await on(name, 'ufw --force reset && ufw allow 7946 && ufw --force enable')
        before.set(name, await on(name, traces))
        await on(name, `dpkg --install ${first} && ${installKey}`)
        await on(name, write('/etc/carillon/manifests/web.yaml', manifests))
        await on(name, write('/etc/carillon/service.conf', service))
        await on(name, 'systemctl daemon-reload && systemctl restart carillon')
      }),
    )
  })

  afterAll(() => net[Symbol.asyncDispose]())

  it('reports which firewall drops connections, and forwards them once the suggested rules are added', async () => {
    const name = await owner()
    expect(await on(name, 'carillon doctor')).toContain('ip rule add from 192.168.1.0/24 lookup main')
    const [responders, added] = [new Set<string>(), new Set<string>()]
    await eventually('both endpoints to answer', async () => {
      responders.add((await net.exec('client', 'curl', ['-sm', '1', `http://${vip}/`])).stdout.trim())
      const status = await statusOf(name)
      for (const [, rule, allow = ''] of status.matchAll(
        /"(-A ufw-before-forward [^"]*)"|(ufw allow \d+)/g,
      )) {
        const line = rule ?? allow
        if (added.has(line)) continue
        added.add(line)
        expect(await on(name, 'carillon doctor')).toContain(line)
        const command = rule ? `sed -i '/^COMMIT/i ${rule}' /etc/ufw/before.rules && ufw reload` : allow
        for (const each of names) await on(each, command)
      }
      return names.every(host => responders.has(host)) || undefined
    })
    expect(added.size).toBe(2)
  })

  it('loses no connection while Docker, ufw and the tunnel are stopped, started and restarted', async () => {
    const { repeated, failures } = await requests(
      'systemctl restart docker',
      'systemctl stop docker docker.socket',
      'wg-quick down wg0',
      'ufw --force disable',
      'systemctl start docker',
      'wg-quick up wg0',
      'ufw --force enable',
      // nftables.service does this when it restarts.
      'nft delete table inet carillon',
    )
    expect([...repeated, ...failures]).toEqual([])
  })

  it('loses no request while Carillon is restarted, killed and upgraded', async () => {
    const kill = 'kill -9 $(systemctl show --property MainPID --value carillon)'
    for (const line of ['systemctl restart carillon', kill, upgrade])
      expect((await requests(line)).failures, line).toEqual([])
  })

  it('leaves no state after a purge, and keeps serving when the other programs are removed', async () => {
    const name = await owner()
    const other = names.find(host => host !== name) ?? name
    const { answered, failures } = await requestsWhile(net, 'client', `http://${vip}/`, async () => {
      await on(name, 'dpkg --purge carillon')
      await on(other, 'wg-quick down wg0 && dpkg --remove docker.io ufw wireguard-tools')
    })
    expect(answered).toBeGreaterThan(0)
    expect(failures).toEqual([])
    expect(await on(name, traces)).toBe(before.get(name))
  })
})
