import type { Clock, Datagrams, Endpoint } from '@carillon/runtime'
import { CarillonError, familyOf, parseAddress } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import { snapshotOf } from '../keys/keyring.ts'
import {
  decodePacket,
  encodeMessage,
  encodePacket,
  encodeStream,
  NO_BYTES,
  type PacketMessage,
  type SecretKeys,
  StreamReader,
  streamLimits,
  type WireOptions,
} from '../wire/index.ts'
import { type NonMemberOptions, noSource, wireOf } from './non-member-options.ts'

/** Options of `probeMember`. */
export interface MemberProbeOptions extends NonMemberOptions {
  readonly clock: Clock
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  readonly to: Endpoint
  /** A local endpoint that answers pings (see `answerPings`), for testing the reverse path. If absent, that test is skipped. */
  readonly back?: Endpoint
  /**
   * Timeout of each ping, in milliseconds.
   * @default 800
   */
  readonly timeoutMs?: number
}

/** The result of a ping over TCP. */
export type StreamProbe =
  | { readonly state: 'answered' | 'silent' }
  /** The member refused the stream: `why` is its error message. */
  | { readonly state: 'refused'; readonly why: string }
  /** The connection failed. `code` is the error code, if there is any. */
  | { readonly state: 'unreachable'; readonly code: string }

/** Which paths between this host and a member work. */
export interface MemberProbe {
  /** A ping over UDP was answered. */
  readonly datagram: boolean
  readonly stream: StreamProbe
  /** Whether the member could ping `back`. Undefined if the reverse path was not tested. */
  readonly back: boolean | undefined
}

const unspecifiedAddress = (address: string): string => (familyOf(address) === 4 ? '0.0.0.0' : '::')

/**
 * Checks whether a member is reachable, without joining. Pings it over UDP and TCP, and tests the reverse
 * path with an indirect ping. Never rejects for network errors.
 */
export async function probeMember(options: MemberProbeOptions): Promise<MemberProbe> {
  const { keyring } = options
  const wire = wireOf(options)
  let peerKey: Uint8Array | undefined
  const probe = await probePaths(
    options,
    reportingKey(wire, key => {
      peerKey = key
    }),
  )
  const fallback = keyring && snapshotOf(keyring).fallbacks.find(({ key }) => key === peerKey)
  if (probe.stream.state !== 'refused' || !fallback) return probe
  // The member has encrypted its refusal with a fallback key. A speaker would switch to that key, so the probe does too.
  return probePaths(options, { ...wire, keys: { keys: [fallback.key] } })
}

/** The same options, which also call `report` with each key other than the primary that decrypts a message. */
function reportingKey(wire: WireOptions, report: (key: Uint8Array) => void): WireOptions {
  const { keys: secrets } = wire
  if (!secrets) return wire
  const keys: SecretKeys = {
    get keys(): readonly Uint8Array[] {
      return secrets.keys
    },
    onSecondaryKey(key: Uint8Array): void {
      report(key)
      secrets.onSecondaryKey?.(key)
    },
  }
  return { ...wire, keys }
}

async function probePaths(options: MemberProbeOptions, wire: WireOptions): Promise<MemberProbe> {
  const [datagrams, stream] = await Promise.all([probeUdp(options, wire), probeTcp(options, wire)])
  return { ...datagrams, stream }
}

async function probeUdp(
  options: MemberProbeOptions,
  wire: WireOptions,
): Promise<Pick<MemberProbe, 'datagram' | 'back'>> {
  const { network, to, back } = options
  let socket: Datagrams
  try {
    socket = await network.datagrams({ address: unspecifiedAddress(to.address), port: 0 })
  } catch {
    return { datagram: false, back: undefined }
  }
  try {
    const seqNo = Math.floor(options.random() * 0xffff_0000)
    const waiting = new Map<number, () => void>()
    socket.receive((_from, bytes) => {
      for (const message of decodePacket(bytes, wire).messages)
        if (message.type === 'ack') waiting.get(message.seqNo)?.()
    })
    const request = async (message: PacketMessage & { readonly seqNo: number }): Promise<boolean> => {
      const ack = sleep<true>(options.clock, options.timeoutMs ?? 800)
      waiting.set(message.seqNo, () => ack.wake(true))
      socket.send(to, encodePacket([encodeMessage(message)], wire))
      return (await ack) ?? false
    }
    const datagram = await request({ type: 'ping', seqNo, node: '', ...noSource })
    if (!back || !datagram) return { datagram, back: undefined }
    const target = parseAddress(back.address)
    const relayed = { seqNo: seqNo + 1, target, port: back.port, node: '', nack: false, ...noSource }
    return { datagram, back: await request({ type: 'indirectPing', ...relayed }) }
  } finally {
    await socket[Symbol.asyncDispose]()
  }
}

async function probeTcp(options: MemberProbeOptions, wire: WireOptions): Promise<StreamProbe> {
  const { network, clock, to, timeoutMs = 800 } = options
  const seqNo = Math.floor(options.random() * 0xffff_0000)
  try {
    const stream = await network.connect(to, { timeoutMs })
    const reader = new StreamReader('dialer', wire, streamLimits)
    const response = sleep<StreamProbe>(clock, timeoutMs)
    for (const event of ['error', 'close']) stream.on(event, () => response.wake({ state: 'silent' }))
    stream.on('data', (chunk: Uint8Array) => {
      const result = reader.push(chunk)
      if (!result) return
      if ('dropped' in result) response.wake({ state: 'refused', why: result.dropped })
      else if (result.message.type === 'err') response.wake({ state: 'refused', why: result.message.error })
      else response.wake({ state: result.message.type === 'ack' ? 'answered' : 'silent' })
    })
    stream.write(encodeStream('dialer', { type: 'ping', seqNo, node: '', ...noSource }, wire))
    return (await response.finally(() => stream.destroy())) ?? { state: 'silent' }
  } catch (error) {
    return { state: 'unreachable', code: error instanceof CarillonError ? error.code : codeOf(error) }
  }
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error)

/**
 * Answers UDP pings without running a member, as the `back` endpoint of `probeMember`. Rejects if the socket
 * cannot be opened.
 */
export async function answerPings(at: Endpoint, options: NonMemberOptions): Promise<AsyncDisposable> {
  const wire = wireOf(options)
  const socket = await options.network.datagrams(at)
  socket.receive((from, bytes) => {
    // The ack uses the key of the ping, which may be the only key of its sender.
    let ackWire = wire
    const pingWire = reportingKey(wire, key => {
      ackWire = { ...wire, keys: { keys: [key] } }
    })
    for (const message of decodePacket(bytes, pingWire).messages) {
      if (message.type !== 'ping') continue
      const ack = encodeMessage({ type: 'ack', seqNo: message.seqNo, payload: NO_BYTES })
      socket.send(from, encodePacket([ack], ackWire))
    }
  })
  return socket
}
