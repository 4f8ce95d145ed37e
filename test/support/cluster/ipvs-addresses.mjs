// `ipvs-addresses.mjs KUBECTL KUBECONFIG` emulates the address handling of kube-proxy in IPVS mode with
// strictARP, on kernels without IPVS. It binds every Service IP to kube-ipvs0, unless another interface of
// the node has that IP.
import { execFileSync, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

const [kubectl, kubeconfig] = process.argv.slice(2)
const link = 'kube-ipvs0'
/** @param {...string} words */
const ip = (...words) => execFileSync('ip', words, { encoding: 'utf8' })
const parts = [
  '.spec.clusterIPs[*]',
  '.spec.externalIPs[*]',
  '.status.loadBalancer.ingress[?(@.ipMode!="Proxy")].ip',
]
const path = `{.type} {.object.metadata.uid} ${parts.map(part => `{.object${part}} `).join('')}{"\\n"}`

/** The IPs of each Service, by UID. */
const services = new Map()
const present = new Set()

function update() {
  const wanted = new Set([...services.values()].flat())
  /** @type {{ ifname: string, addr_info: { local: string }[] }[]} */
  const links = JSON.parse(ip('-json', 'address'))
  const elsewhere = new Set(
    links
      .filter(({ ifname }) => ifname !== link)
      .flatMap(({ addr_info }) => addr_info.map(({ local }) => local)),
  )
  for (const address of wanted)
    if (!present.has(address) && !elsewhere.has(address)) {
      ip('address', 'add', address, 'dev', link, ...(address.includes(':') ? ['nodad'] : []))
      present.add(address)
    }
  for (const address of present)
    if (!wanted.has(address)) {
      ip('address', 'del', address, 'dev', link)
      present.delete(address)
    }
}

execFileSync('sysctl', ['-qw', 'net.ipv4.conf.all.arp_ignore=1', 'net.ipv4.conf.all.arp_announce=2'])
// Not every kernel has dummy interfaces.
ip('link', 'add', link, 'type', 'bridge')
for (;;) {
  const words = [
    'get',
    'services',
    '--all-namespaces',
    '--watch',
    '--output-watch-events',
    '-o',
    `jsonpath=${path}`,
  ]
  const watch = spawn(kubectl, [`--kubeconfig=${kubeconfig}`, ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  services.clear()
  for await (const line of createInterface({ input: watch.stdout })) {
    const [type, uid, ...addresses] = line.trim().split(/\s+/)
    if (type === 'DELETED') services.delete(uid)
    else
      services.set(
        uid,
        addresses.filter(address => address !== 'None'),
      )
    update()
  }
  await new Promise(resolve => setTimeout(resolve, 1000))
}
