// Runs a member in the network worker. `RemoteMember` loads this module by path.

import type { Endpoint } from '@carillon/runtime'
import {
  Channel,
  Debounce,
  forwardingTelemetry,
  msUntilAligned,
  type NetworkThreadHost,
  type ThreadPort,
  within,
} from '@carillon/runtime/unstable'
import type { GossipEvents } from '../gossip-events.ts'
import { GuardedEmitter } from '../guarded-emitter.ts'
import type { FallbackKey } from '../keys/keyring.ts'
import { LocalMember } from '../local-member.ts'
import { sameBytes } from '../swim/node-address.ts'
import { ChangeBatcher } from './change-batcher.ts'
import type { MainThreadProcedures, SerializedKeys, SerializedOptions, WorkerProcedures } from './protocol.ts'

/** Timeout for fetching the delegate's state from the main thread, in milliseconds. On timeout, the previous state is sent. */
const stateTimeoutMs = 200

/** Interval of statistics updates, and their maximum delay after a dropped message, in milliseconds. */
const measureMs = 5000
const droppedMs = 1000

const eventNames = [
  'member:join',
  'member:update',
  'member:suspect',
  'member:leave',
  'member:dead',
  'member:conflict',
  'name:taken',
  'name:free',
  'membership:changed',
  'standing:changed',
  'meta:changed',
  'refuted',
  'stalled',
  'user:message',
] as const satisfies readonly (keyof GossipEvents)[]

/** Runs one member for the `RemoteMember` at the other end of `port`. */
export function serve(port: ThreadPort, host: NetworkThreadHost): void {
  const { clock, random } = host
  /** Each key is reported once, until `useKeys` replaces it by a new copy. */
  const reportedKeys = new WeakSet<Uint8Array>()
  const keyring = {
    keys: [] as readonly Uint8Array[],
    fallbacks: [] as readonly FallbackKey[],
    onSecondaryKey(key: Uint8Array): void {
      if (!reportedKeys.has(key)) mainThread.tell('secondaryKeyUsed', key)
      reportedKeys.add(key)
    },
  }
  let member: LocalMember | undefined
  const measuring = new Debounce(clock, measure)
  const batcher = new ChangeBatcher(clock, changes => mainThread.tell('changed', changes))
  let name = ''
  let state: Uint8Array = new Uint8Array(0)
  let isStateStale = false
  /** The main thread's copy lists join targets that do not respond. */
  let hasReportedUnanswered = false

  function useKeys({ keys, fallbacks }: SerializedKeys): void {
    keyring.keys = keys
    keyring.fallbacks = fallbacks.map(({ index, expires }) => ({ key: keys[index] as Uint8Array, expires }))
  }

  async function open({
    module,
    keys,
    logLevel,
    callbacks,
    ...options
  }: SerializedOptions): Promise<{ local: Endpoint }> {
    name = options.name
    useKeys(keys)
    const { log, metrics } = forwardingTelemetry(logLevel, telemetry => mainThread.tell('report', telemetry))
    const start = await LocalMember.open({
      ...options,
      network: await host.network(module),
      keyring,
      clock,
      random,
      log,
      metrics,
      recordChanged: record => batcher.recordChanged(record),
      pingMainThread,
      runQueueDelayMs: () => host.runQueueDelay.ms,
      onPeerSilent: peer => host.silentPeers.emit(name, peer),
      messageDropped: () => measuring.within(droppedMs),
      ...(callbacks.resolve && { resolve: hostname => mainThread.ask('resolve', hostname) }),
      ...(callbacks.localState && { prepareState }),
      delegate: {
        localState: () => state,
        mergeRemoteState: (received, join) => batcher.event(['state', received.slice(), join]),
      },
    })
    const emitter = new GuardedEmitter<GossipEvents>(error =>
      log.error({ err: error }, 'cannot forward a gossip event'),
    )
    for (const event of eventNames)
      emitter.on(event, (...values: readonly unknown[]) => {
        if (event === 'membership:changed') host.livingMembers.tell(name, member?.alive())
        // The new member may be a join target, and the main thread would list it as both alive and unanswered.
        if (event === 'member:join' && hasReportedUnanswered) measuring.within(0)
        if (event === 'stalled') host.stalls.begin(port, name)
        batcher.event([event, ...values.map(value => (value instanceof Uint8Array ? value.slice() : value))])
      })
    const opened = start(emitter)
    member = opened
    host.livingMembers.tell(name, opened.alive())
    host.mayBeReplaced.set(name, () => opened.mayBeReplaced)
    host.standings.set(name, () => opened.standing())
    batcher.open(opened)
    measuring.within(msUntilAligned(measureMs, clock.now()))
    return { local: opened.local }
  }

  function measure(): void {
    if (!member) return
    const unanswered = member.unanswered()
    hasReportedUnanswered = unanswered.length > 0
    mainThread.tell('measured', member.stats(), unanswered)
    measuring.within(msUntilAligned(measureMs, clock.now()))
  }

  /** Lets the main thread see the changes that a procedure caused before it sees the result. */
  async function afterChanges<T>(procedure: Promise<T> | undefined): Promise<T | undefined> {
    const result = await procedure
    batcher.flush()
    return result
  }

  async function pingMainThread(): Promise<void> {
    await afterChanges(undefined)
    // A rejection means that the channel has closed, which also closes the member.
    await mainThread.ask('ping').catch(() => {})
    host.stalls.end(port)
  }

  async function prepareState(join: boolean): Promise<void> {
    const fresh = mainThread.ask('localState', join).then(current => {
      // A peer that has received the stale state would keep it until the next periodic push/pull.
      if (isStateStale && !sameBytes(state, current)) member?.syncState()
      isStateStale = false
      state = current
      return true
    })
    if (!(await within(clock, stateTimeoutMs, fresh).catch(() => true))) isStateStale = true
  }

  async function close(): Promise<void> {
    measuring.cancel()
    host.livingMembers.tell(name, undefined)
    host.mayBeReplaced.delete(name)
    host.standings.delete(name)
    await afterChanges(member?.[Symbol.asyncDispose]())
    member = undefined
  }

  const procedures: WorkerProcedures = {
    open,
    close,
    joinListResolved: async () => member?.joinListResolved(),
    nameSettled: () => afterChanges(member?.nameSettled()),
    join: async targets => (await afterChanges(member?.join(...targets))) ?? 0,
    publish: meta => member?.publish(meta),
    takePart: yes => member?.takePart(yes),
    broadcast: payload => member?.broadcast(payload),
    tell: async (to, payload, options) => (await member?.tell(to, payload, options)) ?? false,
    leave: timeoutMs => afterChanges(member?.leave(timeoutMs)),
    useKeys,
  }
  const mainThread = new Channel<MainThreadProcedures>(port, procedures, { closed: () => void close() })
}
