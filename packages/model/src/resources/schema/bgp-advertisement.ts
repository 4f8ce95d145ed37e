import * as z from 'zod'
import { integer, list, names, text, uint32, withCrossFieldRules } from './field.ts'
import { selectors } from './label-selector.ts'

const fields = z
  .object({
    aggregationLength: integer('Length of the IPv4 prefix that is announced for an address.', {
      min: 1,
      format: 'int32',
    }).default(32),
    aggregationLengthV6: integer('Length of the IPv6 prefix that is announced for an address.', {
      format: 'int32',
    }).default(128),
    localPref: uint32('LOCAL_PREF of the routes, for peers in the same AS.').optional(),
    asPathPrepend: integer(
      'AS path prepending: how many extra times eBGP peers see the local AS. Routers prefer the shorter path.',
      { min: 1, max: 10 },
    ).optional(),
    communities: list(
      text(undefined, 'community'),
      'Communities of the routes: 65000:1, large:65000:1:2, or a name from a Community.',
    ).optional(),
    ipAddressPools: names('Pools to announce, by name.').optional(),
    ipAddressPoolSelectors: selectors(
      'Pools to announce, by label. If neither names nor selectors are set, all pools are announced.',
    ).optional(),
    nodeSelectors: selectors('Nodes that announce the routes; empty for all nodes.').optional(),
    peers: names('Names of the BGPPeers to announce to; empty for all.').optional(),
    serviceSelectors: selectors('Services to announce, by label; empty for all.').optional(),
  })
  .meta({ description: 'Selects the pools to announce by BGP, and sets the route attributes.' })

/** `spec` of a BGPAdvertisement. */
export const bgpAdvertisementSpec = withCrossFieldRules(fields, ['unaggregated'])
