import { dhcp4 } from '../dhcp4.ts'
import type { DhcpMessage } from '../wire/message.ts'
import type { Lab } from './lab.ts'

/** The reply to a DISCOVER or REQUEST; undefined for none. */
export type Script = (message: DhcpMessage) => Pick<DhcpMessage, 'type' | 'address'> | undefined

/** Replaces a lab's server with a scripted server at the same address, which grants one-hour leases. */
export async function replaceServer(lab: Lab, script: Script): Promise<void> {
  lab.server.isOff = true
  const host = lab.host('scripted')
  const { index = 0, mac = new Uint8Array() } = host.interfaces()[0] ?? {}
  const frames = await host.frames(index, dhcp4.etherType)
  frames.receive(frame => {
    const message = dhcp4.decode(frame)
    if (message?.type !== 'discover' && message?.type !== 'request') return
    const reply = script(message)
    if (!reply) return
    const { transaction, clientMac } = message
    const whole = { transaction, clientMac, server: '10.0.0.1', prefixLength: 24, leaseTime: 3600, ...reply }
    const sent = dhcp4.encode(whole, { mac, addresses: [] })
    if (sent) frames.send(sent)
  })
}

/** As dnsmasq: grants any address to a request that selects the server, but offers and renews only the reserved one. */
export function reserving(reserved: string): Script {
  let leased: string | undefined
  return ({ type, server, requestedAddress }) => {
    if (type === 'discover') return { type: 'offer', address: reserved }
    if (server !== undefined) leased = requestedAddress
    else if (requestedAddress !== reserved || leased !== reserved) return { type: 'nak' }
    return { type: 'ack', address: leased ?? reserved }
  }
}
