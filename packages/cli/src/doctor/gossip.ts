import type { MemberProbe } from '@carillon/gossip/unstable'
import { type Endpoint, formatEndpoint } from '@carillon/runtime'
import { nameOf } from '../command-line/flags/flag.ts'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('gossip')

/** What the user calls a setting: its flag, or its field in the configuration file. */
export type SettingName = (key: 'gossipBind' | 'gossipJoin' | 'gossipKeyFile' | 'gossipLabel') => string

/** The process that uses a port. `unknown`: the port is taken, by a process that is not visible here. */
export type Holder =
  | { readonly state: 'free' | 'unknown' }
  | { readonly state: 'unbindable'; readonly code: string }
  | { readonly state: 'held'; readonly pid: number; readonly command: string }

/** Whether a command line is that of Carillon. */
export const isOurs = (command: string): boolean =>
  /(^|[/\s])carillon(\.js|\.mjs)?(\s|$)|@carillon\//.test(command)

/** The values of a flag in a speaker's command line. */
export const flagValuesIn = (words: readonly string[], flag: string): readonly string[] =>
  words.flatMap((word, i) => {
    if (word === flag) return words.slice(i + 1, i + 2)
    return word.startsWith(`${flag}=`) ? [word.slice(flag.length + 1)] : []
  })

/** Whether the gossip can use its port. */
export function checkPort(
  at: Endpoint,
  protocol: 'UDP' | 'TCP',
  holder: Holder,
  name: SettingName = nameOf,
): Finding {
  const subject = `${formatEndpoint(at)} ${protocol}`
  const move = `use another port on every node, in ${name('gossipBind')} and ${name('gossipJoin')}`
  switch (holder.state) {
    case 'free':
      return finding(subject, 'ok', 'free')
    case 'unbindable':
      return finding(
        subject,
        'error',
        `cannot be bound (${holder.code})`,
        holder.code === 'EADDRNOTAVAIL'
          ? `no interface has that address: choose another with ${name('gossipBind')}`
          : null,
      )
    case 'unknown':
      return finding(
        subject,
        'warning',
        'in use by a process that is not visible from here',
        `if it is not a Carillon speaker, stop it, or ${move}`,
      )
    case 'held': {
      const processName = `${holder.command} (pid ${holder.pid})`
      return isOurs(holder.command)
        ? finding(subject, 'ok', `held by ${processName}`)
        : finding(
            subject,
            'error',
            `held by another program: ${processName}`,
            portAdvice(holder.command, move),
          )
    }
  }
}

function portAdvice(command: string, move: string): string {
  if (/\bdockerd\b/.test(command)) return `Docker Swarm needs this port: ${move}`
  if (/^(\S*\/)?speaker\b|metallb/.test(command))
    return `stop it, or ${move}; MetalLB and Carillon cannot share a node`
  return `stop it, or ${move}`
}

/** Finding for a join target whose name does not resolve. */
export const unknownMember = (name: string): Finding =>
  finding(name, 'error', 'its name cannot be resolved', 'correct it, or add it to DNS or /etc/hosts')

/** Finding for a member that has left the cluster, and whose speaker does not run. That is normal during maintenance. */
export const stoppedMember = (to: Endpoint, name: SettingName): Finding =>
  finding(
    formatEndpoint(to),
    'warning',
    'has left the cluster, and its speaker is stopped',
    `start the speaker there, or remove the host from ${name('gossipJoin')}`,
  )

/** Whether a member is reachable in both directions. */
export function checkReach(
  to: Endpoint,
  { datagram, stream, back }: MemberProbe,
  name: SettingName = nameOf,
): readonly Finding[] {
  const subject = formatEndpoint(to)
  const port = to.port
  const keys = `use the same gossip key (${name('gossipKeyFile')}) and ${name('gossipLabel')} on every host`
  const tcp = ((): Finding => {
    switch (stream.state) {
      case 'answered':
        return finding(`${subject} TCP`, 'ok', 'answers')
      case 'refused':
        return finding(
          `${subject} TCP`,
          'error',
          `is reachable but rejects this host: ${stream.why === 'noKeyFits' ? 'the gossip keys differ (noKeyFits)' : stream.why}`,
          keys,
        )
      case 'silent':
        return finding(
          `${subject} TCP`,
          'error',
          'accepts the connection but does not respond as a gossip member',
          datagram ? 'check which process listens on that port' : `is that a member? If so, ${keys}`,
        )
      case 'unreachable':
        return stream.code === 'ECONNREFUSED'
          ? finding(
              `${subject} TCP`,
              'error',
              'connection refused',
              `start a speaker there, open TCP port ${port} in its firewall, or remove it from ${name('gossipJoin')}`,
            )
          : finding(
              `${subject} TCP`,
              'error',
              `cannot be reached (${stream.code})`,
              `check that the host and its link are up, and open TCP port ${port} between the nodes`,
            )
    }
  })()
  const answersTcp = stream.state === 'answered'
  const udp = datagram
    ? finding(`${subject} UDP`, 'ok', 'answers')
    : finding(
        `${subject} UDP`,
        'error',
        answersTcp ? 'answers over TCP but not UDP: datagrams are being dropped' : 'does not answer',
        answersTcp ? `open UDP port ${port} between the nodes, in both directions` : null,
      )
  if (back === undefined)
    return [tcp, udp, finding(`${subject} back`, 'skipped', 'cannot test whether it reaches this host')]
  return [
    tcp,
    udp,
    back
      ? finding(`${subject} back`, 'ok', 'its datagrams reach this host')
      : finding(
          `${subject} back`,
          'error',
          'its datagrams only reach this host as replies',
          `allow incoming UDP port ${port} on this host`,
        ),
  ]
}
