/** The ack payload that two hosts with the same node name exchange. memberlist leaves ack payloads to the application. */
export interface NameClaim {
  /** Random per process, so that a host recognises its own ack. */
  readonly id: number
  /** The sender's uptime in milliseconds. */
  readonly upMs: number
  readonly incarnation: number
  /** Whether the receiver keeps the name (`stay`), must yield it (`go`), or the conflict is undecided (`wait`). */
  readonly decision: 'stay' | 'go' | 'wait'
}

const form = /^carillon name (\d{1,10}) (\d{1,15}) (\d{1,10}) (stay|go|wait)$/

export const encodeNameClaim = ({ id, upMs, incarnation, decision }: NameClaim): Uint8Array =>
  new TextEncoder().encode(`carillon name ${id} ${Math.floor(upMs)} ${incarnation} ${decision}`)

/** Returns undefined for other payloads, such as memberlist's empty payload or Serf's network coordinates. */
export function decodeNameClaim(payload: Uint8Array): NameClaim | undefined {
  const match = payload.length > 64 ? null : form.exec(new TextDecoder().decode(payload))
  if (!match) return undefined
  const [id, upMs, incarnation] = match.slice(1, 4).map(Number) as [number, number, number]
  return { id, upMs, incarnation, decision: match[4] as NameClaim['decision'] }
}
