import { selfCheckMessage, urlAddressOf } from '@carillon/host/unstable'
import type { Snapshot } from '@carillon/model'
import { familyOf, type Logger } from '@carillon/runtime'
import { changedKeys } from '@carillon/runtime/unstable'
import { type BgpWarning, bgpWarnings, noOwnerMessage } from '../bgp-warnings.ts'
import type { Entry } from './entry-reader.ts'

type Entries = ReadonlyMap<string, Entry>

const hasLayer2 = ({ addresses, policies }: Entry): boolean =>
  addresses.some(address => policies[familyOf(address)].layer2)

/** Whether an entry gets layer 2 only because it does not mention it. */
export const impliesLayer2 = (entry: Entry): boolean =>
  entry.policies.written?.layer2 === undefined && hasLayer2(entry)

/** Only for an entry without BGP: each node keeps a routed VIP on lo for its check. */
function selfCheckWarnings({ addresses, healthCheck }: Entry): readonly BgpWarning[] {
  const target = typeof healthCheck === 'string' ? urlAddressOf(healthCheck) : undefined
  if (target === undefined || !addresses.includes(target)) return []
  return [{ field: 'healthCheck', message: selfCheckMessage(target) }]
}

function warningsOf(entry: Entry, routers: Snapshot['bgpPeers']): readonly BgpWarning[] {
  const { bgp, preferredNodes } = entry.policies[4]
  if (!bgp) return selfCheckWarnings(entry)
  if (routers.length === 0) return []
  const mentioned = hasLayer2(entry) ? 'requested' : 'off'
  const layer2 = impliesLayer2(entry) ? 'implied' : mentioned
  const ownerFields = preferredNodes ? ['preferredNodes'] : []
  return bgpWarnings({ addresses: entry.addresses, bgp, layer2, ownerFields }, routers)
}

/** Logs the settings of an address list that do not do what their author expects, once for each key and mistake. */
export class ListWarnings {
  readonly #log: Logger
  /** The options of `createSpeaker` that only concern the layer 2 election, until they have been reported. */
  #electionOptions: readonly string[]
  #entries: Entries | undefined
  #routers: Snapshot['bgpPeers'] = []
  readonly #logged = new Map<string, readonly BgpWarning[]>()

  constructor(log: Logger, electionOptions: readonly string[]) {
    this.#log = log
    this.#electionOptions = electionOptions
  }

  /** Call when the entries or the routers have changed. */
  update(entries: Entries, routers: Snapshot['bgpPeers']): void {
    const keys = changedKeys(routers === this.#routers ? this.#entries : undefined, entries)
    this.#entries = entries
    this.#routers = routers

    for (const key of keys) {
      const entry = entries.get(key)
      this.#report(key, entry ? warningsOf(entry, routers) : [])
    }
    if (routers.length > 0 && this.#electionOptions.length > 0) this.#checkElectionOptions(entries)
  }

  #report(key: string, warnings: readonly BgpWarning[]): void {
    const known = this.#logged.get(key)?.map(({ message }) => message)
    for (const { field, message } of warnings)
      if (!known?.includes(message)) this.#log.warn({ key, field }, `${field}: ${message}`)

    if (warnings.length > 0) this.#logged.set(key, warnings)
    else this.#logged.delete(key)
  }

  #checkElectionOptions(entries: Entries): void {
    if (entries.size === 0) return
    for (const entry of entries.values()) if (hasLayer2(entry)) return

    for (const option of this.#electionOptions) this.#log.warn({ option }, `${option}: ${noOwnerMessage}`)
    this.#electionOptions = []
  }
}
