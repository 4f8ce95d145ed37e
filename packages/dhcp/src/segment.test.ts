import type { Frames, Network } from '@carillon/runtime'
import { expect, it } from 'vitest'
import { dhcp4 } from './dhcp4.ts'
import { ipv6, Lab, minute, pool } from './test-support/lab.ts'

/** The network of a server whose outgoing frames are rewritten. */
function rewriting(network: Network, rewrite: (frame: Uint8Array) => Uint8Array): Network {
  const frames = async (link: number, etherType: number): Promise<Frames> => {
    const socket = await network.frames(link, etherType)
    const send = socket.send.bind(socket)
    return Object.assign(socket, { send: (frame: Uint8Array) => send(rewrite(frame)) })
  }
  return { frames, links: () => network.links() } as Network
}

it('receives replies that are sent to chaddr, and accepts that MAC address only while a reply is due', async () => {
  const lab = new Lab()
  const toChaddr = (frame: Uint8Array): Uint8Array =>
    Uint8Array.of(...(dhcp4.decode(frame)?.clientMac ?? []), ...frame.subarray(6))
  await lab.serve({ network: rewriting(lab.host('server'), toChaddr) })
  const network = lab.host('a')
  const sockets: Frames[] = []
  const open = network.frames.bind(network)
  network.frames = async (...args) => {
    const socket = await open(...args)
    sockets.push(socket)
    return socket
  }
  const lease = await lab.open('a', { network })
  await lab.pass(31 * minute)
  expect([lease.current?.address, lab.log.lines.length]).toEqual([pool[0], 1])

  const received = (): number => sockets.reduce((sum, { stats }) => sum + stats.received, 0)
  const before = received()
  const clientMac = Uint8Array.from(Buffer.from(lease.mac.replaceAll(':', ''), 'hex'))
  const late = dhcp4.encode(
    { type: 'nak', transaction: 1, clientMac, server: '10.0.0.1' },
    { mac: clientMac, addresses: [] },
  )
  lab.host('other').transmit('eth0', toChaddr(late ?? new Uint8Array()))
  await lab.pass(10)
  expect(received()).toBe(before)
})

it('fills `secs`, repeats it in the REQUEST for an offer, and restarts it for a renewal', async () => {
  const lab = await Lab.build()
  const messages = await lab.capture()
  lab.server.isOff = true
  await lab.open('a')
  await lab.pass(2000)
  lab.server.isOff = false
  await lab.pass(7 * minute)
  const sent = messages.filter(({ type }) => type === 'discover' || type === 'request')
  const third = Math.round(((sent[2]?.at ?? 0) - (sent[0]?.at ?? 0)) / 1000)
  expect(sent.map(({ type, elapsed = 0 }) => `${type} ${elapsed}`)).toEqual([
    'discover 0',
    'discover 1',
    `discover ${third}`,
    `request ${third}`,
    'request 0',
  ])
})

it('fills the elapsed time of DHCPv6, up to its maximum', async () => {
  const lab = await Lab.build(ipv6)
  const messages = await lab.capture()
  lab.server.isOff = true
  await lab.open('a')
  await lab.pass(15 * minute)
  const [first, second] = messages
  expect([first?.elapsed, messages.at(-1)?.elapsed]).toEqual([undefined, 655.35])
  expect(second?.elapsed).toBeCloseTo(((second?.at ?? 0) - (first?.at ?? 0)) / 1000, 1)
})
