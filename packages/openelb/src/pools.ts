import type { AddressRange } from '@carillon/model'
import { numberToAddress, parseAddressEntry, rangeOf, rangesHave } from '@carillon/model/unstable'
import { canonicalAddress, familyOf, formatAddress } from '@carillon/runtime'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { listIn, type Manifest, nameOf, numberIn, recordIn, textIn, textsIn } from './manifest.ts'
import type { Notes } from './notes.ts'
import { cniLabel } from './objects.ts'
import type { Pool } from './pool.ts'
import type { ServedService } from './services.ts'

/** The annotation that marks the default Eip. */
export const defaultEipAnnotation = 'eip.openelb.kubesphere.io/is-default-eip'

/** Converts an address, a CIDR or a range to MetalLB's syntax. Throws `BAD_RANGE`. */
function readAddresses(text: string): { readonly text: string; readonly range: AddressRange } {
  const single = canonicalAddress(text)
  const entry = parseAddressEntry(
    single === undefined ? text : `${single}/${familyOf(single) === 4 ? 32 : 128}`,
  )
  const range = rangeOf(entry)
  const [block] = entry.cidrs
  if (text.includes('-') || !block) return { text, range }
  return {
    text: `${formatAddress(numberToAddress(range.first, range.family))}/${block.prefixLength}`,
    range,
  }
}

const skipped = 'the Eip is skipped'

/** Parses Eips, and reports and skips the invalid ones. */
export function readPools(eips: readonly UnknownRecord[], notes: Notes): readonly Pool[] {
  return eips.flatMap(object => {
    const [metadata, spec] = [recordIn(object, 'metadata'), recordIn(object, 'spec')]
    const name = nameOf(object)
    const note = notes.on('Eip', name)
    let addresses: ReturnType<typeof readAddresses>
    try {
      addresses = readAddresses(textIn(spec, 'address') ?? '')
    } catch (error) {
      note('spec.address', (error as Error).message, 'error', skipped)
      return []
    }
    const protocol = textIn(spec, 'protocol') ?? 'bgp'
    if (protocol !== 'bgp' && protocol !== 'layer2' && protocol !== 'vip') {
      note('spec.protocol', `"${protocol}" must be bgp, layer2 or vip`, 'error', skipped)
      return []
    }
    const device = textIn(spec, 'interface')
    return {
      name,
      addresses: addresses.text,
      priority: numberIn(spec, 'priority') ?? 0,
      isEnabled: spec.disable !== true && textIn(metadata, 'deletionTimestamp') === undefined,
      isDefault: textsIn(metadata, 'annotations')[defaultEipAnnotation] === 'true',
      namespaces: listIn(spec, 'namespaces').filter(entry => typeof entry === 'string'),
      namespaceLabels: textsIn(spec, 'namespaceSelector'),
      protocol,
      isAnnouncedByCni: cniLabel in recordIn(metadata, 'labels'),
      ...(device === undefined ? {} : { interface: device }),
      range: addresses.range,
      has: address => rangesHave([addresses.range], address),
    }
  })
}

/** The address of each Service according to `status.used`, which separates Services that share an address with semicolons. */
export const usedAddresses = (eips: readonly UnknownRecord[]): ReadonlyMap<string, string> =>
  new Map(
    eips.flatMap(eip =>
      Object.entries(textsIn(recordIn(eip, 'status'), 'used')).flatMap(([text, owners]) => {
        const address = canonicalAddress(text)
        return address === undefined
          ? []
          : owners.split(';').map((owner): [string, string] => [owner.trim(), address])
      }),
    ),
  )

/** Whether the pool is bound to namespaces, by name or by label. */
export const isBound = ({ namespaces, namespaceLabels }: Pool): boolean =>
  namespaces.length + Object.keys(namespaceLabels).length > 0

/** Whether a pool needs a `serviceAllocation` in MetalLB. */
const isRestricted = (pool: Pool): boolean => isBound(pool) && !pool.isDefault

/** The labels of namespaces, by name. */
export const labelsOfNamespaces = (
  namespaces: readonly UnknownRecord[],
): ReadonlyMap<string, Readonly<Record<string, string>>> =>
  new Map(namespaces.map(object => [nameOf(object), textsIn(recordIn(object, 'metadata'), 'labels')]))

export type Labels = ReturnType<typeof labelsOfNamespaces>

/** Whether a pool is for the Services of a namespace. */
export function isFor({ namespaces, namespaceLabels }: Pool, namespace: string, labels: Labels): boolean {
  if (namespaces.includes(namespace)) return true
  const wanted = Object.entries(namespaceLabels)
  const given = labels.get(namespace) ?? {}
  return wanted.length > 0 && wanted.every(([key, value]) => given[key] === value)
}

/** The pool's MetalLB priority, starting at 1: 0 is the lowest priority in MetalLB, but the highest in OpenELB. */
export function rankOf({ priority }: Pool, pools: readonly Pool[]): number {
  const ranks = [...new Set(pools.map(pool => pool.priority))].sort((a, b) => a - b)
  return ranks.indexOf(priority) + 1
}

/**
 * The IPAddressPool for an Eip.
 *
 * @param isAutomatic the value of `autoAssign`
 */
export const addressPool = (
  { name, addresses }: Pool,
  namespace: string,
  isAutomatic: boolean,
  serviceAllocation: UnknownRecord | undefined,
): Manifest => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name, namespace },
  spec: {
    addresses: [addresses],
    ...(isAutomatic ? {} : { autoAssign: false }),
    ...(serviceAllocation ? { serviceAllocation } : {}),
  },
})

/** A pool's `serviceAllocation`. Namespaces are only a preference in OpenELB, but a restriction in MetalLB. */
function allocationOf(
  pool: Pool,
  pools: readonly Pool[],
  holders: readonly string[],
  labels: Labels,
  notes: Notes,
): UnknownRecord {
  const note = notes.on('Eip', pool.name)
  const { namespaces, namespaceLabels } = pool
  const guests = [...new Set(holders)].filter(holder => !isFor(pool, holder, labels)).sort()
  if (guests.length > 0)
    note(
      'spec.namespaces',
      `Services in other namespaces keep their addresses from this Eip: ${guests.join(', ')} may now use the pool too, including by automatic assignment`,
    )
  note(
    namespaces.length > 0 ? 'spec.namespaces' : 'spec.namespaceSelector',
    'OpenELB lets Services of every namespace ask for this pool, and MetalLB does not: add any namespaces that need it to serviceAllocation',
  )
  const named = [...new Set([...namespaces, ...guests])]
  return {
    priority: rankOf(pool, pools.filter(isRestricted)),
    ...(named.length > 0 ? { namespaces: named } : {}),
    ...(Object.keys(namespaceLabels).length > 0
      ? { namespaceSelectors: [{ matchLabels: namespaceLabels }] }
      : {}),
  }
}

/** The IPAddressPools for Eips, in their order. */
export function writePools(
  pools: readonly Pool[],
  services: readonly ServedService[],
  labels: Labels,
  namespace: string,
  notes: Notes,
): readonly Manifest[] {
  return pools.map(pool => {
    const { name, isDefault, isEnabled } = pool
    const note = notes.on('Eip', name)
    const holders = services.filter(({ address, pool: wanted }) =>
      address === undefined ? wanted === name : pool.has(address),
    )
    // Up to OpenELB 0.5, every pool is auto-assigned.
    const isOpen = isBound(pool) || isDefault || holders.some(({ isAutomatic }) => isAutomatic)
    if (!isEnabled)
      note(
        'spec.disable',
        'Services that name the pool can still get its addresses: MetalLB cannot disable a pool',
      )
    if (isDefault && isBound(pool))
      note(
        'spec.namespaces',
        'is ignored, because the default pool serves every namespace: remove the namespaces or the is-default-eip annotation',
      )
    const allocation = isRestricted(pool)
      ? allocationOf(
          pool,
          pools,
          holders.map(holder => holder.namespace),
          labels,
          notes,
        )
      : undefined
    return addressPool(pool, namespace, isEnabled && isOpen, allocation)
  })
}

const canReach = /^can_reach:/

/** The L2Advertisements and BGPAdvertisements for these pools. */
export const writeAdvertisements = (
  pools: readonly Pool[],
  namespace: string,
  notes: Notes,
): readonly Manifest[] =>
  pools.flatMap(pool => {
    if (!pool.isAnnouncedByCni) return writeAdvertisement(pool, namespace, notes)
    notes.on('Eip', pool.name)(
      `metadata.labels["${cniLabel}"]`,
      'leaves announcing the addresses to the CNI plugin: remove the label if the plugin does not announce them',
    )
    return []
  })

function writeAdvertisement(pool: Pool, namespace: string, notes: Notes): Manifest {
  const { name, protocol, interface: device } = pool
  const write = (kind: string, spec: object): Manifest => ({
    apiVersion: 'metallb.io/v1beta1',
    kind,
    metadata: { name, namespace },
    spec: { ipAddressPools: [name], ...spec },
  })
  if (protocol === 'bgp') return write('BGPAdvertisement', {})
  const note = notes.on('Eip', name)
  if (protocol === 'vip')
    note(
      'spec.protocol',
      'the addresses are announced on layer 2, by ARP and NDP, and not by VRRP: start the speakers with --vrrp 50-99, or other virtual router IDs, if keepalived or routers share them',
    )
  const isNamed = device !== undefined && !canReach.test(device)
  if (device !== undefined && !isNamed)
    note(
      'spec.interface',
      `"${device}" has no counterpart: the addresses are announced on every interface; name them in L2Advertisement "${name}" if that is too many`,
    )
  return write('L2Advertisement', isNamed ? { interfaces: [device] } : {})
}
