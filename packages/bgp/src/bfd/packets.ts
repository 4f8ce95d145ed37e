import type { Remote, SessionState } from './session-state.ts'
import type { ControlPacket } from './wire/control.ts'

const microseconds = (ms: number): number => Math.round(ms * 1000)

/** The control packet for the current state (RFC 5880 section 6.8.7). `final`: the answer to a poll. */
export function packetOf(session: SessionState, final: boolean): ControlPacket {
  return {
    state: session.state,
    diagnostic: session.diagnostic,
    poll: !final && (session.poll === 'due' || session.poll === 'asked'),
    final,
    controlPlaneIndependent: false,
    demand: false,
    detectMultiplier: session.parameters.detectMultiplier,
    myDiscriminator: session.discriminator,
    yourDiscriminator: session.remote?.discriminator ?? 0,
    desiredMinTxUs: microseconds(session.advertisedTimers.desiredMinTxMs),
    requiredMinRxUs: microseconds(session.advertisedTimers.requiredMinRxMs),
    requiredMinEchoRxUs: microseconds(session.parameters.requiredMinEchoRxMs),
  }
}

/** The remote state according to a packet. Returns `known` itself if nothing has changed. */
export function remoteOf(packet: ControlPacket, known: Remote | undefined): Remote {
  const remote: Remote = {
    discriminator: packet.myDiscriminator,
    state: packet.state,
    diagnostic: packet.diagnostic,
    demand: packet.demand,
    detectMultiplier: packet.detectMultiplier,
    desiredMinTxMs: packet.desiredMinTxUs / 1000,
    requiredMinRxMs: packet.requiredMinRxUs / 1000,
    requiredMinEchoRxMs: packet.requiredMinEchoRxUs / 1000,
  }
  const fields = Object.keys(remote) as (keyof Remote)[]
  return known && fields.every(field => known[field] === remote[field]) ? known : remote
}
