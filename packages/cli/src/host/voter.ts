import { type JoinOptions, join } from '@carillon/group'
import type { Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { GossipSettings, QuorumGroup } from '@carillon/speaker/unstable'
import type { QuorumSettings } from './settings.ts'

/** The network thread tells the members of a process apart by their names. */
const suffix = '#lease'

/** The voters use the port after the gossip port. */
const withNextPort = (peer: string): string =>
  peer.replace(/^(\[.*\]|[^:]*):(\d+)$/, (_, host, port) => `${host}:${Number(port) + 1}`)

/** Joins the group that grants the quorum leases, with the gossip settings of the speaker. */
export async function joinVoters(
  node: string,
  { voters, leaseMs }: QuorumSettings,
  { bind, advertise, join: peers, keyFile, label = '', profile }: GossipSettings,
  { log, ...environment }: { readonly log: Logger } & Pick<JoinOptions, 'network' | 'clock' | 'random'>,
): Promise<QuorumGroup & { leave(): Promise<void> }> {
  const group = await join({
    ...environment,
    name: node + suffix,
    quorum: voters.map(name => name + suffix),
    quorumLeaseMs: leaseMs,
    peers: peers.map(peer => withNextPort(peer).replace(/^[^/]*\//, '')),
    bind: { address: bind.address, port: bind.port + 1 },
    label: label + suffix,
    log: log.child({ component: 'lease' }),
    ...definedFields({
      keyFile,
      profile,
      advertise: advertise && { ...advertise, port: (advertise.port ?? bind.port) + 1 },
    }),
  })
  return {
    get quorum() {
      const { quorum } = group
      return (
        quorum && { ...quorum, missingVoters: quorum.missingVoters.map(name => name.replace(suffix, '')) }
      )
    },
    lead: (task, run, options) => group.lead(task, run, options),
    leader: task => group.leader(task)?.replace(suffix, ''),
    onLeaderChanged: listener => void group.on('leader:changed', listener),
    leave: () => group.leave(),
  }
}
