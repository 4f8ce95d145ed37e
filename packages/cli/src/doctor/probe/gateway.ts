import { CarillonError, type Clock, familyOf, type Link, type Network } from '@carillon/runtime'
import { localAddressFor } from '@carillon/runtime/unstable'
import type { GatewayFacts } from '../gateway.ts'
import { probeResponders } from './responders.ts'

interface GatewayProbe {
  readonly network: Network
  readonly clock: Clock
  readonly links: readonly Link[]
  /** Time to wait for ARP replies, in milliseconds. */
  readonly forMs: number
}

/** Probes each IPv4 default gateway by ARP. For IPv6, and without packet sockets, the kernel's neighbour table decides. */
export function probeGateways(probe: GatewayProbe): Promise<readonly GatewayFacts[]> {
  const gateways = ([4, 6] as const).flatMap(family => probe.network.gateways?.(family) ?? [])
  return Promise.all(
    gateways.map(async ({ address, link }) => ({
      address,
      link,
      answers: await answers(address, link, probe),
    })),
  )
}

async function answers(address: string, name: string, probe: GatewayProbe): Promise<boolean | undefined> {
  const link = probe.links.find(each => each.name === name)
  const isOwn = probe.links.some(({ addresses }) => addresses.some(own => own.address === address))
  if (!link || link.noArp || link.mac.length !== 6 || isOwn) return undefined
  if (!link.carrier) return false
  // Some routers ignore a request without a sender address.
  const from = localAddressFor(address, [link])?.address
  try {
    if (familyOf(address) === 4 && from !== undefined)
      return (await probeResponders({ ...probe, addresses: [address], links: [link], from })).length > 0
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
  }
  const table = await probe.network.neighbours?.().catch(() => [])
  const state = table?.find(entry => entry.address === address && entry.link === link.index)?.state
  return state === 'reachable' || state === 'failed' ? state === 'reachable' : undefined
}
