import { peerAddress } from '@carillon/core/unstable'
import type { SessionDocument } from '@carillon/model'
import { type Printer, paint, table } from './terminal.ts'
import { ago } from './time.ts'

const familyNames: Readonly<Record<string, string>> = { ipv4: 'IPv4', ipv6: 'IPv6' }

const seconds = (ms: number): string => (ms === 0 ? 'none' : `${ms / 1000} s`)

/** The negotiated capabilities in words. */
export function negotiatedText({ negotiated }: SessionDocument): string {
  if (!negotiated) return ''
  const { peerAs, internal, families, holdTimeMs, gracefulRestart, peerHostName } = negotiated
  const words = [
    `${internal ? 'iBGP' : 'eBGP'} with AS ${peerAs}${peerHostName === undefined ? '' : ` (${peerHostName})`}`,
    families.map(family => familyNames[family] ?? family).join(' and '),
    `hold time ${seconds(holdTimeMs)}`,
    ...(negotiated.fourOctetAs ? [] : ['2-octet AS numbers']),
    ...(negotiated.enhancedRefresh
      ? ['enhanced route refresh']
      : negotiated.routeRefresh
        ? ['route refresh']
        : []),
    ...(negotiated.extendedMessage ? ['extended messages'] : []),
    ...(negotiated.extendedNextHop ? ['extended next hop'] : []),
    ...(gracefulRestart ? [`graceful restart, peer ${gracefulRestart.restartTime} s`] : []),
  ]
  return words.join(', ')
}

/** Announced routes: `3`, `1 of 3, 2 waiting`. */
function progress({ routes }: SessionDocument): string {
  const { desired, announced, pending, failed } = routes
  const rest = [...(pending > 0 ? [`${pending} waiting`] : []), ...(failed > 0 ? [`${failed} failed`] : [])]
  const sent = announced === desired ? `${announced}` : `${announced} of ${desired}`
  return [sent, ...rest].join(', ')
}

/** The reason why there is no session, or the negotiated capabilities. */
function remarks(session: SessionDocument, now: string): string {
  const { state, waiting, lastError, bfd } = session
  const error = lastError ? `${lastError.message} (${ago(lastError.at, now)} ago)` : ''
  if (state === 'Established')
    return [
      negotiatedText(session),
      ...(bfd?.reason === undefined ? [] : [`BFD does not protect it: ${bfd.reason}`]),
      ...(error ? [`last error: ${error}`] : []),
    ].join('; ')
  return [error, waiting ?? ''].filter(text => text !== '').join('; ')
}

/** How long the session has been up or down. */
const duration = ({ since, downSince }: SessionDocument, now: string): string => ago(downSince ?? since, now)

/** The sessions as a table. */
export function sessionTable(
  sessions: readonly SessionDocument[],
  now: string,
  terminal: Printer,
): readonly string[] {
  const rows = sessions.map(session => {
    const { peer, state, bfd } = session
    const watch = bfd ? paint(terminal, bfd.state === 'up' ? 'green' : 'red', bfd.state) : '-'
    return [
      peer,
      peerAddress(session),
      paint(terminal, state === 'Established' ? 'green' : 'red', state),
      duration(session, now),
      progress(session),
      watch,
      remarks(session, now),
    ]
  })
  return table(['PEER', 'ADDRESS', 'STATE', 'FOR', 'ROUTES', 'BFD', 'DETAILS'], rows)
}

/** A session as one line of text. */
export function sessionLine(session: SessionDocument, now: string): string {
  const { peer, state, bfd } = session
  const watch = bfd ? `, BFD ${bfd.state} for ${ago(bfd.since, now)}` : ''
  const more = remarks(session, now)
  return `${peer} (${peerAddress(session)}): ${state} for ${duration(session, now)}${watch}${more === '' ? '' : `; ${more}`}`
}
