// The traffic of the simulated demo. The simulated kernels have no IP stack for VIPs, so a request is an empty frame to the
// MAC address that the client has cached, and a response is an empty frame back.
import { arpOperations, decodeArp, encodeArp } from '@carillon/arp'
import { type Clock, formatAddress, parseAddress } from '@carillon/runtime'
import type { MemoryLink, MemoryMachine } from '@carillon/runtime/testing'
import type { Answer } from '../answers.ts'

const arpType = 0x0806
/** An EtherType for local experiments (IEEE 802). */
const webType = 0x88b5
const headerBytes = 14
const broadcast = new Uint8Array(6).fill(255)
/** The time between two requests of the client. */
export const requestIntervalMs = 5
/** Ten minutes of responses. Beyond that the older half is dropped, because the dashboard runs without end. */
const maxAnswers = 120_000
/** After this long without a response, the client resolves the VIP again. Longer than any failover, so that none is measured too short. */
const unreachableMs = 3000

const frameOf = (
  to: Uint8Array,
  from: Uint8Array,
  type: number,
  payload: Iterable<number> = [],
): Uint8Array => Uint8Array.of(...to, ...from, type >> 8, type & 255, ...payload)

/** Responds to each request with the name of the machine. */
export async function serveWeb({ host, name }: MemoryMachine, { index, mac }: MemoryLink): Promise<void> {
  const socket = await host.frames(index, webType)
  socket.receive(request => socket.send(frameOf(request.subarray(6, 12), mac, webType, Buffer.from(name))))
}

/**
 * A client that polls a VIP. As in Linux, responses keep its ARP entry valid, so only an announcement moves its requests.
 * Without responses it sends ARP requests again, and so finds an owner whose announcements were lost.
 */
export class SimulatedClient {
  readonly answers: Answer[] = []
  /** The MAC address in the ARP cache. */
  cached: Uint8Array | undefined

  async start({ host }: MemoryMachine, link: MemoryLink, clock: Clock, vip: string): Promise<void> {
    const [arp, web] = await Promise.all([host.frames(link.index, arpType), host.frames(link.index, webType)])
    arp.receive(frame => {
      const { sender } = decodeArp(frame.subarray(headerBytes))
      if (formatAddress(sender.address) === vip) this.cached = sender.mac.slice()
    })
    web.receive(frame => {
      if (this.answers.length >= maxAnswers) this.answers.splice(0, maxAnswers / 2)
      this.answers.push({ at: clock.now(), node: Buffer.from(frame.subarray(headerBytes)).toString() })
    })
    const whoHas = encodeArp({
      operation: arpOperations.request,
      sender: { mac: link.mac, address: parseAddress(link.addresses[0]?.address ?? '0.0.0.0') },
      target: { mac: new Uint8Array(6), address: parseAddress(vip) },
    })
    const poll = (): void => {
      const last = this.answers.at(-1)
      if (this.cached) web.send(frameOf(this.cached, link.mac, webType))
      if (!this.cached || (last && clock.now() - last.at > unreachableMs))
        arp.send(frameOf(broadcast, link.mac, arpType, whoHas))
      clock.after(requestIntervalMs, poll)
    }
    poll()
  }
}
