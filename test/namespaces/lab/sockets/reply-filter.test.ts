import { interfaceVipKernel } from '@carillon/sockets/unstable'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { cable, Namespace, ready } from '../../../support/lab/namespace.ts'
import { describeLab } from '../../../support/lab/needs.ts'

const families = [
  { family: 4, vip: '10.77.0.100', neighbourIp: '10.77.0.2', prefixLength: 24 },
  { family: 6, vip: 'fd77::100', neighbourIp: 'fd77::2', prefixLength: 64 },
] as const

/** Whether the kernel of `namespace` gets a reply to its ARP requests or neighbour solicitations for `address`. */
async function resolves(namespace: Namespace, address: string): Promise<boolean> {
  namespace.ip('neighbour', 'flush', 'all')
  namespace.run('bash', '-c', `echo > /dev/udp/${address}/9`)
  const outcome = await eventually(
    `the resolution of ${address} to end`,
    () => /lladdr|FAILED/.exec(namespace.ip('neighbour', 'show', address))?.[0],
  )
  return outcome === 'lladdr'
}

describeLab('the reply filter', ['bash'], () => {
  let host: Namespace
  let neighbour: Namespace

  beforeEach(() => {
    host = new Namespace('host')
    neighbour = new Namespace('neighbour')
    host.enter()
  })

  afterEach(() => {
    host.leave()
    host.remove()
    neighbour.remove()
  })

  it.each(families)(
    'keeps the kernel from answering for an IPv$family VIP, but not from resolving its neighbour',
    async ({ family, vip, neighbourIp, prefixLength }) => {
      // The VIP is the host's only address, and so the source of its own requests.
      cable(host, neighbour, { a: [`${vip}/${prefixLength}`], b: [`${neighbourIp}/${prefixLength}`] })
      await Promise.all([ready(host), ready(neighbour)])
      // A resolution then fails after 0.6 s instead of 3 s.
      const cache = family === 4 ? 'arp_cache' : 'ndisc_cache'
      neighbour.ip('ntable', 'change', 'name', cache, 'dev', 'eth0', 'retrans', '200')
      const kernel = interfaceVipKernel(7946)

      await kernel.setReplyFilter([{ address: vip, interface: 'eth0' }], family)
      expect(await resolves(neighbour, vip), 'the kernel answers for the VIP').toBe(false)
      expect(await resolves(host, neighbourIp), 'the kernel resolves its neighbour').toBe(true)

      await kernel.setReplyFilter([], family)
      expect(await resolves(neighbour, vip), 'the kernel answers without the filter').toBe(true)
    },
  )
})
