// `host-feature.mjs FEATURE` programs the kernel for one Service through the library, without the `keeper` option. It
// closes the feature when its standard input ends.
import { once } from 'node:events'
import {
  Allocator,
  announcerContext,
  ConfigParser,
  EventEmitter,
  MemorySource,
  noMetrics,
  parseResource,
  plan,
  silentLogger,
} from '@carillon/core'
import { openLocalDelivery } from '@carillon/host/accept'
import { openDirectReturn } from '@carillon/host/direct-return'
import { openEgress } from '@carillon/host/egress'
import { systemNetwork } from '@carillon/sockets'

const metallb = 'metallb.io/v1beta1'
const objects = [
  ...['a', 'b'].map((name, i) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDRs: [`10.244.${i}.0/24`] },
    status: { addresses: [{ type: 'InternalIP', address: `10.9.0.${i + 1}` }] },
  })),
  {
    apiVersion: metallb,
    kind: 'IPAddressPool',
    metadata: { name: 'lan' },
    spec: { addresses: ['10.9.0.240/32'] },
  },
  { apiVersion: metallb, kind: 'L2Advertisement', metadata: { name: 'lan' }, spec: {} },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: 'web',
      annotations: { 'carillon.io/egress': 'true', 'carillon.io/direct-return': 'true' },
    },
    spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.9'], ports: [{ port: 80 }] },
  },
  {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'web', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.244.0.5'], nodeName: 'a', conditions: { ready: true } }],
  },
]
const source = new MemorySource(objects.flatMap(object => parseResource(object)?.resource ?? []))
const snapshot = source.current()
const { config } = new ConfigParser().parse(snapshot)
const allocation = new Allocator({ standalone: true }).update({ ...snapshot, config })
const planned = plan({
  snapshot,
  config,
  allocation,
  alive: new Set(['a', 'b']),
  standalone: true,
  ignoreExcludeLb: false,
})
const common = { node: 'a', log: silentLogger, source, network: systemNetwork() }

/** Each opens a feature, and returns the function that closes it. @type {Record<string, () => Promise<() => unknown>>} */
const features = {
  async openEgress() {
    const egress = openEgress({ ...common, metrics: noMetrics, except: [] })
    egress.planned(planned)
    return () => egress[Symbol.dispose]()
  },
  async openDirectReturn() {
    const directReturn = await openDirectReturn(
      { events: new EventEmitter() },
      { ...common, which: 'annotated' },
    )
    directReturn.update(planned)
    return () => directReturn[Symbol.dispose]()
  },
  async openLocalDelivery() {
    const delivery = await openLocalDelivery({
      ...common,
      how: 'forward',
      checksEndpoints: false,
      gossipPort: 7946,
    })
    const context = announcerContext({ node: common.node, network: common.network })
    const announcers = delivery.announcers.map(create => create(context))
    await delivery.prepare(planned)
    return () => Promise.all(announcers.map(announcer => announcer[Symbol.asyncDispose]()))
  },
}

const close = await features[process.argv[2]]()

await once(process.stdin.resume(), 'end')
await close()
