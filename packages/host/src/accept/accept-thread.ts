import type { AnnouncerContext } from '@carillon/model'
import type { CarillonError } from '@carillon/runtime'
import {
  Channel,
  deserializeError,
  type NetworkThreadHost,
  type SerializedError,
  serializeError,
  type ThreadPort,
  threadConnector,
  vipThreadModule,
} from '@carillon/runtime/unstable'
import { usualLifetimeSeconds } from './delivery-backend.ts'
import {
  type AcceptedAddresses,
  AddressReconciler,
  type AddressState,
  type ReconcilerEvents,
  type ReconcilerSettings,
} from './loopback/address-reconciler.ts'
import { kernelLoopback } from './loopback/kernel-loopback.ts'
import { RenewalWatch } from './loopback/renewal-watch.ts'
import { type RouteUpdate, routedLifetimeSeconds } from './loopback/routed-vips.ts'

const workerModule = { url: vipThreadModule('accept-thread', import.meta.url), serve }

/** Opens the `AddressReconciler` of a speaker in another thread. */
export type OpenInThread = (settings: ReconcilerSettings, events: ReconcilerEvents) => AcceptedAddresses

type SerializedState = readonly [address: string, state: 'pending' | 'accepted' | SerializedError]

interface WorkerProcedures extends Omit<AcceptedAddresses, 'start'> {
  start(node: string, settings: ReconcilerSettings): Promise<void>
  ping(): Promise<void>
}

interface MainThreadProcedures {
  changed(states: readonly SerializedState[]): void
  failed(error: SerializedError): void
}

/** Time between attempts to restart a network thread that has exited. */
const restartMs = 1000

/** The side of `acceptInThread` in the network thread. */
export function serve(port: ThreadPort, host: NetworkThreadHost): void {
  const { clock, stalls, loopback = kernelLoopback() } = host
  let addresses: AddressReconciler | undefined
  let detach = (): void => {}

  async function start(node: string, settings: ReconcilerSettings): Promise<void> {
    const acceptance = host.acceptanceOf(settings.port)
    const opened = new AddressReconciler(
      {
        loopback,
        clock,
        requested: acceptance.requested,
        isSuspended: address => stalls.has(node, address),
        isStalled: () => stalls.has(node),
        changed(states) {
          acceptance.emit(
            'changed',
            states.map(([address]) => address),
          )
          mainThread.tell(
            'changed',
            states.map(([address, state]) => [
              address,
              typeof state === 'string' ? state : serializeError(state),
            ]),
          )
        },
        failed: error => mainThread.tell('failed', serializeError(error)),
      },
      settings,
    )
    await opened.start()
    addresses = opened
    acceptance.isAccepted = address => opened.isAccepted(address)
    acceptance.on('requested', opened.update, opened)
    stalls.on('changed', opened.updateAll, opened)
    detach = () => {
      detach = () => {}
      acceptance.isAccepted = () => false
      acceptance.off('requested', opened.update, opened)
      stalls.off('changed', opened.updateAll, opened)
      opened.stop()
    }
    // After a restart of the thread, the announcers may already wait for the adopted VIPs.
    acceptance.emit('changed', [...acceptance.requested])
    opened.updateAll()
  }

  const procedures: WorkerProcedures = {
    start,
    async ping() {},
    want: (...change) => addresses?.want(...change),
    route(update) {
      addresses?.route(update)
      if (update.leased) stalls.requireLeases(port, update.leased)
    },
    borrow: async (...loan) => addresses?.borrow(...loan),
    evict: async leased => (await addresses?.evict(leased)) ?? false,
    pin: pinned => addresses?.pin(pinned),
    abandon: refused => addresses?.abandon(refused),
    restore: async () => (await addresses?.restore()) ?? 0,
    async close(keepsRouted) {
      detach()
      return (await addresses?.close(keepsRouted)) ?? false
    },
  }
  const mainThread = new Channel<MainThreadProcedures>(port, procedures, {
    closed() {
      detach()
      stalls.end(port)
    },
  })
}

/**
 * Runs the `AddressReconciler` in the network thread, where ARP and NDP can request a VIP without the main thread, and where the
 * VIPs are renewed for as long as that thread answers for them. Undefined without such a thread.
 */
export function acceptInThread(context: AnnouncerContext): OpenInThread | undefined {
  const connect = threadConnector(context, workerModule)
  if (!connect) return undefined
  return (settings, events) => {
    const wanted = new Set<string>()
    const routed = new Set<string>()
    /** The latest of each part of a `RouteUpdate` that replaces a value. */
    let routeState: RouteUpdate = {}
    let pinned: readonly string[] = []
    let hasPlan = false
    let isClosed = false
    let channel: Channel<WorkerProcedures> | undefined
    const restoreState = (state: SerializedState[1]): AddressState =>
      typeof state === 'string' ? state : (deserializeError(state) as CarillonError)
    const procedures: MainThreadProcedures = {
      changed: states => events.changed(states.map(([address, state]) => [address, restoreState(state)])),
      failed: error => events.failed(deserializeError(error)),
    }

    async function onBlocked(isBlocked: boolean): Promise<void> {
      if (isClosed) return
      // Some VIPs may have expired.
      if (!isBlocked) await channel?.ask('restore').catch(events.failed)
      events.blocked?.(isBlocked)
    }
    const watch = new RenewalWatch({
      clock: context.clock,
      ping: async () => channel?.ask('ping'),
      lifetimeSeconds: () =>
        Math.max(
          settings.lifetimeSeconds ?? usualLifetimeSeconds,
          routedLifetimeSeconds(routeState.retention),
        ),
      retentionMs: () => routeState.retention?.ms ?? 0,
      changed: isBlocked => void onBlocked(isBlocked),
    })

    /** Resolves after the first attempt. A failure is logged and retried. */
    const start = async (): Promise<void> => {
      channel = undefined
      if (isClosed) return
      const opening: Channel<WorkerProcedures> = connect(procedures, {
        closed: () => channel === opening && start(),
      })
      try {
        await opening.ask('start', context.node, settings)
      } catch (error) {
        opening.close()
        if (isClosed) return
        events.failed(error)
        context.clock.after(restartMs, start)
        return
      }
      if (isClosed) return opening.close()
      channel = opening
      channel.tell('pin', pinned)
      channel.tell('route', { ...routeState, added: [...routed] })
      if (hasPlan) channel.tell('want', [...wanted], [])
    }

    return {
      start,
      want(added, removed, handedOver) {
        hasPlan = true
        for (const address of removed) wanted.delete(address)
        for (const address of added) wanted.add(address)
        channel?.tell('want', added, removed, handedOver)
      },
      route(update) {
        const { added = [], removed = [], ...replaced } = update
        for (const address of removed) routed.delete(address)
        for (const address of added) routed.add(address)
        routeState = { ...routeState, ...replaced }
        channel?.tell('route', update)
        watch.setActive(routed.size > 0 && !isClosed)
      },
      borrow: async (...loan) => channel?.ask('borrow', ...loan),
      // A thread that has exited may have left the VIPs behind.
      evict: async leased => (await channel?.ask('evict', leased).catch(() => false)) ?? false,
      pin(addresses) {
        pinned = addresses
        channel?.tell('pin', pinned)
      },
      abandon: addresses => channel?.tell('abandon', addresses),
      restore: async () => (await channel?.ask('restore')) ?? 0,
      async close(keepsRouted) {
        isClosed = true
        watch.setActive(false)
        const hasKept = await channel?.ask('close', keepsRouted).catch(events.failed)
        channel?.close()
        return hasKept === true
      },
    }
  }
}
