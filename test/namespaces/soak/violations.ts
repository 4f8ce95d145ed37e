import { initialState, routesOf } from './desired-state.ts'
import type { SoakLab } from './soak-lab.ts'

const list = (words: readonly string[]): string => (words.length === 0 ? 'nobody' : words.join(' and '))

/**
 * Probes the IPs by ARP from the client. Reports each desired IP that lacks exactly one healthy owner, and
 * each other IP that has any owner.
 */
export async function arpViolations(lab: SoakLab, addresses: readonly string[]): Promise<readonly string[]> {
  const desired = new Set(lab.wanted.lan)
  const able = new Map(
    lab.healthy.filter(({ name }) => name !== lab.wanted.without).map(({ name, mac }) => [mac, name]),
  )
  const names = new Map([...lab.nodes.values()].map(({ name, mac }) => [mac, name]))
  const found: string[] = []
  for (const [address, macs] of await lab.probe(addresses)) {
    const right = desired.has(address)
      ? macs.length === 1 && macs.every(mac => able.has(mac))
      : macs.length === 0
    if (!right) found.push(`${address} is answered for by ${list(macs.map(mac => names.get(mac) ?? mac))}`)
  }
  return found
}

/** Reports each node whose routes at the router differ from the routes that it should advertise. */
export async function routeViolations(lab: SoakLab): Promise<readonly string[]> {
  if (lab.down.has('router')) return []
  let learned: ReadonlyMap<string, readonly string[]>
  try {
    learned = await lab.router.routes()
  } catch (error) {
    return [`the router does not respond: ${String(error)}`]
  }
  const found: string[] = []
  for (const [node, prefixes] of learned) {
    const wanted = lab.down.has(node) ? [] : routesOf(lab.wanted, node)
    if (prefixes.join() === wanted.join()) continue
    const has = new Set(prefixes)
    const missing = wanted.filter(prefix => !has.has(prefix)).length
    const more = prefixes.length - (wanted.length - missing)
    found.push(
      `the router has ${prefixes.length} routes of ${node}: ${missing} are missing, ${more} too many`,
    )
  }
  return found
}

/** Reports each healthy node whose status names a different owner than the node that answers ARP. */
export async function ownerDisagreements(
  lab: SoakLab,
  addresses: readonly string[],
): Promise<readonly string[]> {
  const names = new Map([...lab.nodes.values()].map(({ name, mac }) => [mac, name]))
  const found: string[] = []
  for (const [address, macs] of await lab.probe(addresses)) {
    const answers = list(macs.map(mac => names.get(mac) ?? mac))
    for (const node of lab.healthy) {
      const reported = (await node.status(address))?.services[0]?.owner ?? 'nobody'
      if (reported !== answers)
        found.push(`${node.name} reports ${reported} as the owner of ${address}, but ${answers} answers`)
    }
  }
  return found
}

/** Every layer 2 IP that a desired state can contain. */
export const everyAddress: readonly string[] = initialState([]).lan
