// The tables of bench/README.md. To publish a topic, add a table here and run `npm run bench -- --write <topic>`.

/** @import { Table } from './pages.mjs' */

const carillon = ['Carillon']
const keepalived = ['keepalived 1', 'keepalived 0.1']

/** @type {Table[]} */
export const measurements = [
  {
    title: 'Random faults',
    topic: 'chaos',
    method: `Each run is a seeded history of up to nine faults, applied to all three products at the same time: link down, silent and one-way
cuts, packet loss, partitions, \`kill -9\`, SIGTERM, SIGSTOP, VM pauses and reboots. A history has two or three hosts, and half have
\`--sticky\` and \`nopreempt\`. keepalived's number is \`advert_int\` (default 1). Neither product is tuned otherwise: for example,
\`garp_master_refresh\` would shorten keepalived's outages from stale ARP entries. Cells are sums or maxima over all histories, not medians.

An outage is time in which a healthy host could serve, and a client that probes every 20 ms got no reply within 100 ms. A host is healthy from
the moment that its fault ends, so a restart counts in full, including [Carillon's slower start](#start). Only the first start,
before the faults, is excluded. The Linux client has default neighbor timers. The router is the hosts' default gateway, and its ARP entry never
expires. A history ends 7 s after its last fault, which cuts off any remaining outage. There are two owners while several hosts answer an
observer's ARP requests, sent every 100 ms. No service manager cleans up after \`kill -9\`, so keepalived's host answers ARP until the restart.

A product loses a history if its total outage for either client is more than 0.5 s longer than the other's.
\`CARILLON_BENCH_SEEDS=3,7 npm run bench -- chaos\` replays histories and prints their faults and outages; timing differs between replays.`,
    products: [...carillon, ...keepalived],
    rows: [
      { name: 'Linux client: total outage' },
      { name: 'Linux client: worst outage' },
      { name: 'router: total outage' },
      { name: 'router: worst outage' },
      { name: 'two owners', label: 'time with two owners' },
      { name: 'histories that Carillon wins', only: keepalived },
      { name: 'histories that Carillon loses', only: keepalived, notesLabel: 'Histories lost to' },
    ],
  },
  {
    title: 'Ingress controller',
    topic: 'ingress',
    method: `Three nodes with the settings of the [Ingress guide](../docs/kubernetes/ingress.md): two replicas of Traefik, and a backend on each node. A
client of each Service connects every 20 ms, with a timeout of one second. Without the guide's grace period, Traefik closes its ports at
once. The drained node owns the VIPs of \`Local\`. The failed node has a replica and a backend, and its Pods are frozen for
the first three seconds of the cut. The first rows count the failed requests.

With 50 Services of Traefik, one client takes turns, and the figure is the time until the last failed request was opened. "Idle" cuts a node
after 15 quiet seconds. "After a return" cuts it as soon as the previous node is back.`,
    products: carillon,
    rows: [
      ...[
        'after the installation',
        'rollout',
        'drain',
        'rollout without a grace period',
        'drain without a grace period',
        'node failure',
      ].flatMap(event =>
        ['Cluster, DSR', 'Local, DSR', 'Cluster', 'Local'].map(variant => ({ name: `${event}: ${variant}` })),
      ),
      ...['Cluster, DSR', 'Cluster'].flatMap(variant =>
        ['idle', 'after a return'].map(when => ({
          name: `node failure, 50 Services, ${when}: ${variant}`,
        })),
      ),
    ],
  },
  {
    title: 'Leader failover',
    topic: 'leaders',
    method:
      'Three hosts. etcd has a 500 ms election timeout and a 1 s lease, the shortest that this allows. The leased VIP is `examples/primary`, with\na 500 ms lease, until a remote client commits to the next PostgreSQL server, which needs no promotion. The other columns end with the\nelection, and a failed host returns 0.7 s later. Busy cores have two endless loops each.',
    products: ['Carillon', 'Carillon with a quorum', 'leased VIP', 'etcd'],
    rows: [
      { name: 'kill -9' },
      { name: 'link cut' },
      { name: 'terms lost in 10 minutes of busy cores', only: ['leased VIP'] },
      { name: 'commits acknowledged by an old primary', only: ['leased VIP'] },
    ],
  },
  {
    title: 'Scale',
    topic: 'fleet',
    method: `All hosts share the machine's cores, and 20 VIPs. A rack is a quarter of the hosts. serf has its LAN profile and no VIPs.
With 100 Carillon hosts, the CPU time of the two cores limits every figure. Single runs vary widely, also those of serf.`,
    products: ['Carillon', 'serf'],
    rows: [
      { name: '20 hosts, idle: CPU per host' },
      { name: '20 hosts, idle: PSS per host', label: '20 hosts, idle: PSS memory per host' },
      { name: '20 hosts, owner lost: downtime', only: carillon },
      { name: '40 hosts, rack lost: downtime of the worst VIP', only: carillon },
      {
        name: '100 hosts, start: from the last start until converged',
        label: '100 hosts, start: until converged',
      },
      { name: '100 hosts, start: false failures' },
      { name: '100 hosts, rack lost: downtime of the worst VIP', only: carillon },
      { name: '100 hosts, rack lost: until converged' },
      { name: '100 hosts, rack lost: false failures' },
      { name: '100 hosts, rack returns: until converged' },
      { name: '100 hosts, rack returns: false failures' },
    ],
  },
  {
    title: 'Start',
    topic: 'start',
    method:
      '`carillon run` reads manifests with 100 VIPs. The time ends when a neighbor receives the first announcement.',
    products: carillon,
    rows: [{ name: 'start to first announcement' }],
  },
  {
    title: 'Cost of the library',
    topic: 'library',
    method:
      "What `import 'carillon'` adds to a Node.js process, and a whole process whose speaker has held one VIP for a minute. The separate packages,\nsuch as `@carillon/speaker`, are not bundled, and cost more.",
    products: ['Carillon', 'carillon run'],
    rows: [
      ...['import: CPU', 'import: RSS'].map(name => ({ name, only: carillon })),
      { name: 'idle speaker: RSS' },
      { name: 'idle speaker: memory that no file backs' },
    ],
  },
  {
    title: 'Cost of a change',
    topic: 'changes',
    method: `CPU time and heap of each main thread, by the number of addresses, with the call of \`setAddresses\` and half a second of gossip. Three embedded
speakers run on a simulated clock, with \`accept: false\` and an announcer that does nothing. A node that leaves first hands over its VIPs, and
half of its CPU time is added to that of each remaining node.`,
    products: carillon,
    rows: [
      ...['1,000', '10,000', '100,000'].flatMap(size =>
        ['first list', 'one added', 'one node leaves', 'heap'].map(step => ({ name: `${size}: ${step}` })),
      ),
      ...['preferredNodes', 'a selector each', 'dual-stack keys', 'health checks', '20 nodes'].map(label => ({
        name: `10,000 with ${label}: one added`,
      })),
    ],
  },
  {
    title: 'V8 flags',
    topic: 'v8-flags',
    method: `What flags of Node.js save, and what they cost. The small young generation is \`--max-semi-space-size=1\`. \`--max-opt=2\` turns off
V8's optimizing compiler, and each lower level another compiler. No column uses V8's code cache, which is valid for one set of flags.

For the memory, five speakers form one cluster with 100 Services. For two minutes, a Service is added every second, and every ten seconds one
speaker is cut off and all are scraped. The failover lasts from \`kill -9\` in a pair until the last VIP is announced. The flood keeps 64 ARP
requests in flight, so higher is better. The start ends when a single speaker has announced all IPs.`,
    products: [
      'default',
      'small young generation',
      'also --max-opt=2',
      'also --max-opt=1',
      'also --max-opt=0',
    ],
    rows: [
      { name: 'RSS after work' },
      { name: 'private memory after work' },
      { name: 'failover of 1,000 VIPs' },
      { name: 'ARP flood: replies' },
      { name: 'start with 10,000 Services' },
    ],
  },
]
