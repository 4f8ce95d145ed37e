import { CarillonError } from '@carillon/runtime'
import { sendToUnixSocket } from '@carillon/sockets/unstable'
import type { FlagOrigins } from '../command-line/command.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { hasErrors } from '../config/read-config.ts'
import { manifestsOf } from '../host/host-manifests.ts'
import { readHostConfig } from '../host/read-host-config.ts'
import type { Printer } from '../terminal.ts'

/** The only argument that carillon.service itself passes. */
const unitManifests = '/etc/carillon/manifests'

/** `SuccessExitStatus` and `RestartPreventExitStatus` of carillon.service; EX_CONFIG of sysexits.h. */
const unconfiguredExitCode = 78

const hasOwnFlags = ({ manifests }: RunOptions, origins: FlagOrigins): boolean =>
  manifests.some(path => path !== unitManifests) ||
  [...origins].some(([key, origin]) => origin === 'cli' && key !== 'manifests')

/** Whether this host has no peers, VIPs, Services or flags. False if a file is invalid or unreadable, because it may have some. */
export async function isUnconfigured(given: RunOptions, origins: FlagOrigins): Promise<boolean> {
  if (hasOwnFlags(given, origins)) return false
  try {
    const { settings, problems } = (await readHostConfig(given, origins)).config
    if (!settings || hasErrors(problems)) return false
    if (settings.values.gossipJoin?.length || settings.vips?.length) return false
    // A host without VIPs can still import routes from its BGP peers.
    if (settings.routers?.length) return false
    const { services, bgpPeers, problems: invalid } = (await manifestsOf(settings)).snapshot
    return services.length + bgpPeers.length === 0 && !hasErrors(invalid)
  } catch (error) {
    if (error instanceof CarillonError) return false
    throw error
  }
}

/** Returns the exit code that leaves carillon.service inactive, without a failure or a restart. */
export function skipStart(terminal: Printer): number {
  terminal.print(
    'not started: this host has no peers, VIPs or Services; edit /etc/carillon/carillon.yaml, then run "systemctl restart carillon"',
  )
  // A unit with Type=notify has failed if its process exits before this message.
  const socket = process.env.NOTIFY_SOCKET
  if (socket) sendToUnixSocket(socket, 'READY=1\nSTATUS=not configured')
  return unconfiguredExitCode
}
