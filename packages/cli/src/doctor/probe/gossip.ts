import type { Keyring, NonMemberOptions } from '@carillon/gossip'
import { answerPings, probeMember } from '@carillon/gossip/unstable'
import {
  CarillonError,
  type Clock,
  type Endpoint,
  formatEndpoint,
  type Link,
  type Network,
} from '@carillon/runtime'
import { localAddressFor } from '@carillon/runtime/unstable'
import type { Finding } from '../finding.ts'
import { checkPort, checkReach, type Holder, type SettingName, stoppedMember } from '../gossip.ts'
import { holderOf } from './proc.ts'

export interface GossipProbe {
  readonly network: Network
  readonly clock: Clock
  readonly random: () => number
  readonly links: readonly Link[]
  readonly bind: Endpoint
  readonly members: readonly Endpoint[]
  /** The members that have left gracefully, as `IP:port`. */
  readonly left: ReadonlySet<string>
  readonly keyring: Keyring
  readonly name: SettingName
  readonly label?: string
}

/** Checks the port of the gossip, and the connection to its members. */
export async function probeGossip(options: GossipProbe): Promise<readonly Finding[]> {
  const { name, left, ...probe } = options
  const { network, bind, members, keyring, label } = probe
  const outsider: NonMemberOptions = { network, keyring, ...(label === undefined ? {} : { label }) }
  // Without a running speaker this process has to respond when members are asked to probe back.
  const responder = await open(() => answerPings(bind, outsider))
  const udp = await holder('udp', bind, responder)
  const tcp = await holder('tcp', bind, await open(() => network.listen(bind)), true)
  const canRespond = udp.state === 'free' || udp.state === 'held' || udp.state === 'unknown'
  try {
    const found = await Promise.all(
      members.map(async to => {
        const own = ownAddress(bind, to, probe.links)
        const back = canRespond && own !== undefined ? { back: { address: own, port: bind.port } } : {}
        const result = await probeMember({ ...probe, ...outsider, to, ...back })
        // A member that has left is still probed, because it may have restarted with another key.
        const isClosed = result.stream.state === 'unreachable' && result.stream.code === 'ECONNREFUSED'
        if (isClosed && left.has(formatEndpoint(to))) return [stoppedMember(to, name)]
        return checkReach(to, result, name)
      }),
    )
    return [checkPort(bind, 'UDP', udp, name), checkPort(bind, 'TCP', tcp, name), ...found.flat()]
  } finally {
    if (typeof responder !== 'string') await responder[Symbol.asyncDispose]()
  }
}

/** The opened socket, or the error code. */
async function open(opening: () => Promise<AsyncDisposable>): Promise<AsyncDisposable | string> {
  try {
    return await opening()
  } catch (error) {
    return error instanceof CarillonError ? error.code : String(error)
  }
}

async function holder(
  protocol: 'udp' | 'tcp',
  { port }: Endpoint,
  opened: AsyncDisposable | string,
  close = false,
): Promise<Holder> {
  if (typeof opened !== 'string') {
    if (close) await opened[Symbol.asyncDispose]()
    return { state: 'free' }
  }
  if (opened !== 'EADDRINUSE') return { state: 'unbindable', code: opened }
  const found = await holderOf(protocol, port)
  return found ? { state: 'held', ...found } : { state: 'unknown' }
}

/** Our address on the subnet of a member; undefined if there is none. */
function ownAddress({ address }: Endpoint, to: Endpoint, links: readonly Link[]): string | undefined {
  if (address !== '0.0.0.0' && address !== '::') return address
  return localAddressFor(to.address, links)?.address
}
