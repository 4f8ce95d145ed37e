import type { AnnouncerContext } from '@carillon/model'
import {
  Channel,
  type NetworkThreadHost,
  type ThreadPort,
  threadConnector,
  threadModule,
} from '@carillon/runtime/unstable'
import { kernelLoopback } from './kernel-loopback.ts'
import { AddressRenewal, type OpenRenewal, type RenewalSettings } from './renewal.ts'

interface RenewalProcedures {
  open(node: string, settings: RenewalSettings): void
  set(addresses: readonly string[], isUrgent?: boolean): void
}

/** Time until a network thread that has exited is started again. */
const restartMs = 1000

/** The side of `renewalInThread` in the network thread. */
export function serve(
  port: ThreadPort,
  { clock, stalls, loopback = kernelLoopback() }: NetworkThreadHost,
): void {
  let renewal: AddressRenewal | undefined
  /** The addresses of a leased holder share one lease. */
  let firstAddress: string | undefined
  let followStalls = (): void => {}
  const procedures: RenewalProcedures = {
    open(node, settings) {
      renewal = new AddressRenewal(loopback, clock, settings, () => mainThread.tell('missing'))
      followStalls = () => renewal?.setSuspended(stalls.has(node, firstAddress))
      stalls.on('changed', followStalls)
      followStalls()
    },
    set(addresses, isUrgent) {
      firstAddress = addresses[0]
      followStalls()
      renewal?.set(addresses, isUrgent)
    },
  }
  const mainThread = new Channel<{ missing(): void }>(port, procedures, {
    closed() {
      stalls.off('changed', followStalls)
      renewal?.close()
    },
  })
}

/** Renews addresses in the network thread, so that they stay on lo for as long as that thread answers ARP. Undefined without such a thread. */
export function renewalInThread(context: AnnouncerContext): OpenRenewal | undefined {
  const connect = threadConnector(context, { url: threadModule('renewal-thread', import.meta.url), serve })
  if (!connect) return undefined
  return (settings, missing) => {
    let addresses: readonly string[] = []
    let isClosed = false
    let channel: Channel<RenewalProcedures>
    const open = (): void => {
      if (isClosed) return
      channel = connect({ missing }, { closed: () => isClosed || context.clock.after(restartMs, open) })
      channel.tell('open', context.node, settings)
      channel.tell('set', addresses, true)
    }
    open()
    return {
      set(next, isUrgent) {
        addresses = next
        channel.tell('set', next, isUrgent)
      },
      close() {
        isClosed = true
        channel.close()
      },
    }
  }
}
