// Refuses the settings of a host that are valid, but would take a VIP or the network down.
import type { Problem } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { defaultGateways } from '@carillon/sockets/unstable'
import type { Mistake } from '../config/mistake.ts'
import { type Config, configProblem } from '../config/read-config.ts'
import { isFlag } from '../setting-error.ts'
import { selfChecks } from './self-checks.ts'
import { type HostSettings, type HostVip, nameOf, ownerFieldsOf } from './settings.ts'

const addressField = ({ field }: HostVip): string => (field ? `${field}.address` : '--address')

/** An entry that names its interface may be the gateway on purpose: the standby of a gateway pair routes through its VIP. */
const lacksInterface = ({ interfaces = [] }: HostVip): boolean => interfaces.length === 0

/** @param running the VIPs that this host already has; a gateway that has changed since must not block a reload */
function* gatewaysAsVips(vips: readonly HostVip[], running: readonly HostVip[]): Iterable<Mistake> {
  const known = new Set(running.filter(lacksInterface).map(({ address }) => address))
  const added = vips.filter(vip => lacksInterface(vip) && !known.has(vip.address))
  if (added.length === 0) return
  const links = new Map(
    [...defaultGateways(4), ...defaultGateways(6)].map(({ address, link }) => [address, link]),
  )
  for (const vip of added) {
    const link = links.get(vip.address)
    if (link === undefined) continue
    const message = `${vip.address} is a default gateway of this host, and its network would lose that router: choose a free IP or, if these hosts are the gateway, write ${vip.address}%${link}`
    yield { field: addressField(vip), message }
  }
}

function* routedStandbys(vips: readonly HostVip[]): Iterable<Mistake> {
  for (const vip of vips) {
    const [ownerField] = vip.isBgpImplied ? ownerFieldsOf(vip) : []
    if (ownerField === undefined) continue
    const message = `${vip.address} has ${ownerField}, but the routers of this file would send its clients to the standbys too: set bgp: false, bgp: { singleOwner: true }, or bgp: true if that is intended`
    yield { field: vip.field ?? '', message }
  }
}

function* missingPeers(settings: HostSettings): Iterable<Mistake> {
  const { vips = [], values } = settings
  // With VRRP, the hosts elect an owner without gossip, and the other party may be keepalived or a router.
  if (values.gossipJoin?.length || values.vrrp) return
  const vip = vips.find(({ layer2 }) => layer2 !== 'off')
  if (!vip) return
  const message = `without peers, every host would announce ${vip.address}: list the hosts in ${nameOf(settings, 'gossipJoin')}; a single host lists itself, or 127.0.0.1`
  yield { field: addressField(vip), message }
}

/** Whether the manifests may announce the VIPs of the settings by BGP. */
async function mayRouteVips(settings: HostSettings): Promise<boolean> {
  const { manifestsOf } = await import('./host-manifests.ts')
  try {
    return (await manifestsOf(settings)).snapshot.bgpAdvertisements.length > 0
  } catch (error) {
    if (error instanceof CarillonError) return true
    throw error
  }
}

/** @param running the VIPs of the running node, in a reload */
export async function unsafeSettings(
  { settings, placeOf }: Config,
  running: readonly HostVip[] = [],
): Promise<readonly Problem[]> {
  if (!settings?.vips) return []
  const located = (severity: Problem['severity'], { field, message }: Mistake): Problem => ({
    ...configProblem(severity, field, message),
    ...(placeOf && !isFlag(field) && { place: placeOf(field) }),
  })
  const { vips } = settings
  const mistakes = [...gatewaysAsVips(vips, running), ...routedStandbys(vips), ...missingPeers(settings)]
  const checks = [...selfChecks(settings, 'asHost')]
  const mayBeRouted = checks.length > 0 && (await mayRouteVips(settings))
  return [
    ...mistakes.map(mistake => located('error', mistake)),
    ...checks.map(mistake => located(mayBeRouted ? 'warning' : 'error', mistake)),
  ]
}
