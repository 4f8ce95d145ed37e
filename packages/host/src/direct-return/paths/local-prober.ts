import {
  type Clock,
  type Datagrams,
  type Family,
  type Frames,
  familyOf,
  type Network,
} from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import type { TargetEndpoint } from '../../accept/targets.ts'
import { tunnelPort } from '../../egress/tunnel.ts'
import { etherTypes } from '../return-path/probe-frame.ts'
import { expiryFrame, loopbackIndex } from '../rules/expiry.ts'
import { encodeForwardProbe, forwardProbeFilter, hasPassed, probeAddresses } from './forward-probe.ts'

interface Sockets {
  readonly tunnel: Datagrams
  readonly loopback: Readonly<Record<Family, Frames>>
}

/** Sends packets to this node's own DSR rules. */
export class LocalProber implements AsyncDisposable {
  readonly #network: Network
  readonly #clock: Clock
  readonly #opened: AsyncDisposable[] = []
  #sockets: Promise<Sockets | undefined> | undefined
  /** Called with each copy of a probe, by family. */
  readonly #listeners = new Map<Family, (passed: boolean) => void>()

  constructor(network: Network, clock: Clock) {
    this.#network = network
    this.#clock = clock
  }

  /** @param node the tunnel address of this node */
  async renewRules(node: string): Promise<void> {
    const sockets = await this.#open(node)
    sockets?.loopback[4].send(expiryFrame('renew'))
  }

  /**
   * Whether a new connection from the tunnel passes the forward chains: to one of these Pods, which have one IP family, or to any
   * other destination. Undefined if no probe has reached those chains.
   */
  async forwards(
    node: string,
    pods: readonly TargetEndpoint[],
    timeoutMs: number,
  ): Promise<boolean | undefined> {
    const [sockets, [first]] = [await this.#open(node), pods]
    if (!sockets || !first) return undefined
    const family = familyOf(first.address)
    for (const target of [...pods, { ...first, address: probeAddresses[family].elsewhere }])
      sockets.tunnel.send({ address: node, port: tunnelPort }, encodeForwardProbe(node, target))
    const reply = sleep<true>(this.#clock, timeoutMs)
    let result: boolean | undefined
    this.#listeners.set(family, passed => {
      result = passed
      if (passed) reply.wake(true)
    })
    return (await reply) ?? result
  }

  /** After a failure, the next call tries again. */
  #open(node: string): Promise<Sockets | undefined> {
    const keep = <Socket extends AsyncDisposable>(socket: Socket): Socket => {
      this.#opened.push(socket)
      return socket
    }
    const listen = async (family: Family): Promise<Frames> => {
      const socket = keep(
        await this.#network.frames(loopbackIndex, etherTypes[family], forwardProbeFilter(family)),
      )
      socket.receive(frame => this.#listeners.get(family)?.(hasPassed(frame, family)))
      return socket
    }
    const open = async (): Promise<Sockets> => ({
      tunnel: keep(
        await this.#network.datagrams({ address: familyOf(node) === 4 ? '0.0.0.0' : '::', port: 0 }),
      ),
      loopback: { 4: await listen(4), 6: await listen(6) },
    })
    this.#sockets ??= open().catch(() => void this[Symbol.asyncDispose]())
    return this.#sockets
  }

  /** Closes the sockets. A later call opens them again. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sockets
    this.#sockets = undefined
    await Promise.allSettled(this.#opened.splice(0).map(socket => socket[Symbol.asyncDispose]()))
  }
}
