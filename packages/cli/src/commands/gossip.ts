import { hostname } from 'node:os'
import { Gossip, KeyFile, Keyring, type MemberInfo } from '@carillon/gossip'
import { requireKey } from '@carillon/gossip/unstable'
import { CarillonError, type Logger } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { GossipOptions } from '../command-line/flags/gossip.ts'
import { parseAdvertised, parseEndpoint } from '../endpoint.ts'
import { checkJoinTargets } from '../join-targets.ts'
import { makeLogger } from '../log/log.ts'
import { logIgnoredSignals } from '../shutdown/signals.ts'
import { stopSignal } from '../shutdown/stop.ts'
import type { Printer } from '../terminal.ts'

/** `carillon gossip`: runs until SIGTERM or SIGINT, then leaves. */
export async function gossip(options: GossipOptions, terminal: Printer): Promise<number> {
  const { name = hostname(), bind, advertise, join = [], label, profile, delegateVersions } = options
  const endpoint = parseEndpoint('--bind', bind, 7946)
  const targets = checkJoinTargets('--join', join)
  requireKey({
    hasKey: options.keyFile !== undefined || options.gossipKeyFile !== undefined,
    keyOption: '--key-file or --gossip-key-file',
    bindAddress: endpoint.address,
  })
  const stopped = stopSignal()
  const keyring = new Keyring()
  const log = await makeLogger('warn', 'json')
  logIgnoredSignals(log)
  const keys = await keysOf(options, keyring, log)
  const member = await Gossip.create({
    name,
    network: systemNetwork(),
    bind: endpoint,
    join: targets,
    profile,
    log,
    ...(advertise === undefined ? {} : { advertise: parseAdvertised('--advertise', advertise) }),
    keyring,
    ...definedFields({ label, delegateVersions }),
  })
  const print = (event: string, about: MemberInfo): void => {
    terminal.json({ event, name: about.name, address: about.address, at: new Date().toISOString() }, 0)
  }
  for (const event of ['join', 'update', 'suspect', 'leave', 'dead'] as const) {
    member.on(`member:${event}`, about => print(event, about))
  }
  // This member joined before the listeners were added.
  for (const about of member.members()) print('join', about)
  await stopped
  await member.leave()
  await member[Symbol.asyncDispose]()
  await keys?.[Symbol.asyncDispose]()
  return 0
}

async function keysOf(
  { keyFile, gossipKeyFile }: GossipOptions,
  keyring: Keyring,
  log: Logger,
): Promise<KeyFile | undefined> {
  if (keyFile !== undefined && gossipKeyFile !== undefined)
    throw new CarillonError(
      'USAGE',
      '--key-file and --gossip-key-file use different formats and cannot be combined',
    )
  if (gossipKeyFile !== undefined)
    return KeyFile.open({ path: gossipKeyFile, keyring, log, format: 'metallb' })
  return keyFile === undefined ? undefined : KeyFile.open({ path: keyFile, keyring, log })
}
