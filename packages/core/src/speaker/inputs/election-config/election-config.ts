import type {
  Allocation,
  Assignment,
  Config,
  EndpointSlice,
  L2Ad,
  Node,
  Pool,
  Selector,
  Service,
  Snapshot,
} from '@carillon/model'
import {
  annotationPrefix,
  annotationsWith,
  type CompiledSelector,
  cachedServiceKey,
  compiled,
  deprecatedPrefix,
  type Requirement,
  readResource,
} from '@carillon/model/unstable'
import { assertNoFieldsLeft } from '@carillon/runtime/unstable'
import { digestOfItems } from './item-sum.ts'

/**
 * The serialized election inputs that can differ between speakers: pools with their L2Advertisements and, in
 * standalone mode, Services, EndpointSlices and Nodes. A speaker publishes the hash in its gossip metadata
 * (`knows`), and peers fetch the items on demand. The wire format calls this a `view`.
 */
export interface ElectionConfig {
  /** Hash of the items as 16 hexadecimal digits, independent of their order. */
  readonly digest: string
  /** A JSON document for each object, in no particular order. It may be computed each time that it is read. */
  readonly items: readonly string[]
}

/** The deserialized form of an `ElectionConfig`. */
export interface ElectionConfigInputs {
  readonly config: Pick<Config, 'pools'>
  readonly ignoreExcludeLb: boolean
  /** Empty unless standalone. With Kubernetes, all speakers read these objects from the API server. */
  readonly hosts: {
    readonly allocation: Pick<Allocation, 'services'>
    readonly snapshot: Pick<Snapshot, 'services' | 'endpointSlices' | 'nodes'>
  }
}

/** `[key, operator, ...values]` for each condition. */
type SelectorText = readonly (readonly [string, string, ...string[]])[]

const writeSelector = (selector: Selector): SelectorText =>
  ((selector as Partial<CompiledSelector>).requirements ?? []).map(({ key, operator, values }) => [
    key,
    operator,
    ...[...values].sort(),
  ])

const readSelector = (text: SelectorText): Selector =>
  compiled(
    text.map(([key, operator, ...values]) => ({
      key,
      operator: operator as Requirement['operator'],
      values: new Set(values),
    })),
  )

/** Write a newly added field only if it is set, so that older speakers compute the same hash. */
function writeAd({ name, nodeSelectors, serviceSelectors, interfaces, preferences, ...rest }: L2Ad) {
  assertNoFieldsLeft(rest)
  return {
    name,
    nodes: nodeSelectors.map(writeSelector),
    services: serviceSelectors.map(writeSelector),
    interfaces,
    prefer: preferences.map(({ weight, selector }) => ({ weight, nodes: writeSelector(selector) })),
  }
}

const readAd = ({ name, nodes, services, interfaces, prefer }: ReturnType<typeof writeAd>): L2Ad => ({
  name,
  nodeSelectors: nodes.map(readSelector),
  serviceSelectors: services.map(readSelector),
  interfaces,
  preferences: prefer.map(({ weight, nodes: selected }) => ({ weight, selector: readSelector(selected) })),
})

/** The fields of a pool that do not affect the election. */
type IgnoredPoolField =
  | 'labels'
  | 'entries'
  | 'autoAssign'
  | 'reserved'
  | 'addressesFrom'
  | 'ipam'
  | 'serviceAllocation'
  | 'bgpAdvertisements'

/** Fails to compile if a new field of `Pool` is neither written here nor listed in `IgnoredPoolField`. */
const writePool = ({ name, ranges, avoidBuggyIPs, l2Advertisements, prefixOf, ...rest }: Pool) => ({
  ...((rest satisfies {
    readonly [Field in keyof typeof rest]: Field extends IgnoredPoolField ? unknown : never
  }) && {}),
  pool: name,
  ranges: ranges.map(({ family, first, last }) => ({ family, first: `${first}`, last: `${last}` })),
  avoidBuggyIPs,
  ads: l2Advertisements.map(writeAd),
  ...(prefixOf !== undefined && { prefixOf }),
})

const readPool = ({ pool, ranges, avoidBuggyIPs, ads, prefixOf }: ReturnType<typeof writePool>): Pool => ({
  name: pool,
  labels: {},
  entries: [],
  ranges: ranges.map(({ family, first, last }) => ({ family, first: BigInt(first), last: BigInt(last) })),
  autoAssign: false,
  avoidBuggyIPs,
  l2Advertisements: ads.map(readAd),
  bgpAdvertisements: [],
  ...(prefixOf !== undefined && { prefixOf }),
})

/** The Service annotations that affect the election, under both the current and the deprecated prefix. */
const electionAnnotations = new Set(
  [...annotationsWith('Service', 'decides')].flatMap(name => [
    name,
    name.replace(annotationPrefix, deprecatedPrefix),
  ]),
)

/** The fields of a Service that an item has. */
export interface ServiceFields extends Pick<Service, 'apiVersion' | 'kind'> {
  readonly metadata: Pick<Service['metadata'], 'name' | 'namespace' | 'labels' | 'annotations'>
  readonly spec: Pick<Service['spec'], 'type' | 'externalTrafficPolicy'>
}

/** Keeps only the fields that the election reads. Other fields may be secret, or would change the hash needlessly. */
const writeService = (service: ServiceFields, { addresses, pool, poolAddresses }: Assignment) => ({
  object: {
    ...service,
    metadata: {
      name: service.metadata.name,
      namespace: service.metadata.namespace,
      labels: service.metadata.labels,
      annotations: Object.fromEntries(
        Object.entries(service.metadata.annotations).filter(([key]) => electionAnnotations.has(key)),
      ),
    },
    spec: { type: service.spec.type, externalTrafficPolicy: service.spec.externalTrafficPolicy },
    status: {},
  },
  addresses,
  pool,
  ...(poolAddresses && { poolAddresses }),
})

const writeNode = ({ metadata: { name, labels, deletionTimestamp }, status, ...rest }: Node) => ({
  object: {
    ...rest,
    metadata: { name, labels, deletionTimestamp },
    status: { conditions: status.conditions.filter(({ type }) => type === 'NetworkUnavailable') },
  },
})

const writeSlice = ({ metadata: { name, namespace, labels }, endpoints, ...rest }: EndpointSlice) => ({
  object: {
    ...rest,
    metadata: { name, namespace, labels },
    endpoints: endpoints.map(({ conditions, nodeName }) => ({ addresses: [], conditions, nodeName })),
  },
})

/** The texts of the items, each a JSON document. They are a wire format, and are hashed, so they must never change. */
export const itemTexts: {
  readonly pool: (pool: Pool) => string
  readonly service: (service: ServiceFields, assignment: Assignment) => string
  readonly node: (node: Node) => string
  readonly slice: (slice: EndpointSlice) => string
  readonly excludeLabel: (isIgnored: boolean) => string
} = {
  pool: pool => JSON.stringify(writePool(pool)),
  service: (service, assignment) => JSON.stringify(writeService(service, assignment)),
  node: node => JSON.stringify(writeNode(node)),
  slice: slice => JSON.stringify(writeSlice(slice)),
  excludeLabel: isIgnored => JSON.stringify({ excludeLabel: !isIgnored }),
}

const emptyDigests: ReadonlySet<string> = new Set(
  [true, false].map(isIgnored => digestOfItems([itemTexts.excludeLabel(isIgnored)])),
)

/** Whether this is the hash of an election config without any objects. */
export const isEmptyConfig = (digest: string): boolean => emptyDigests.has(digest)

export const isStringArray = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every(text => typeof text === 'string')

const isAssignment = (value: Readonly<Record<'addresses' | 'pool' | 'poolAddresses', unknown>>): boolean =>
  isStringArray(value.addresses) &&
  value.addresses.length > 0 &&
  typeof value.pool === 'string' &&
  (value.poolAddresses === undefined || isStringArray(value.poolAddresses))

/** Deserializes an election config. Throws if it is invalid. */
export function readElectionConfig({ items }: ElectionConfig): ElectionConfigInputs {
  let ignoreExcludeLb = false
  const pools: Pool[] = []
  const services: Service[] = []
  const nodes: Node[] = []
  const endpointSlices: EndpointSlice[] = []
  const assignments = new Map<string, Assignment>()
  for (const text of items) {
    const value = JSON.parse(text)
    if (typeof value.excludeLabel === 'boolean') {
      ignoreExcludeLb = !value.excludeLabel
      continue
    }
    if (typeof value.pool === 'string' && value.object === undefined) {
      pools.push(readPool(value))
      continue
    }
    const resource = readResource(value.object)?.resource
    if (resource?.kind === 'Node') nodes.push(resource)
    else if (resource?.kind === 'EndpointSlice') endpointSlices.push(resource)
    else if (resource?.kind === 'Service' && isAssignment(value)) {
      services.push(resource)
      const { addresses, pool, poolAddresses } = value
      assignments.set(cachedServiceKey(resource), {
        state: 'assigned',
        addresses,
        pool,
        ...(poolAddresses && { poolAddresses }),
        publish: 'asIs',
      })
    } else throw new TypeError('unexpected object in an election config')
  }
  return {
    config: { pools },
    ignoreExcludeLb,
    hosts: { allocation: { services: assignments }, snapshot: { services, endpointSlices, nodes } },
  }
}
