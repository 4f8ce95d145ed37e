// The tables of bench/README.md. To publish a topic, add a table here and run `npm run bench -- --write <topic>`.

/** @import { Table } from './pages.mjs' */

const carillon = ['Carillon']
const keepalived = ['keepalived 1', 'keepalived 0.1']
const withDsr = ['Carillon', 'Carillon DSR']

/** @type {Table[]} */
export const measurements = [
  {
    title: 'Pod failover',
    topic: 'clients',
    method: `Time from a link cut until new connections, one every 20 ms, stop failing. Three nodes with a Pod each, policy \`Cluster\`. Without Pod
failover (\`--pod-failover=none\`), Kubernetes waits for its default grace period of 50 s. Each cut follows the
return of the previous node by seconds.`,
    products: [...withDsr, 'without Pod failover'],
    rows: [
      { name: '1 Service', only: ['Carillon', 'without Pod failover'] },
      { name: '50 Services', only: withDsr },
      { name: '50 Services, busy cores', only: withDsr },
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
    title: 'DSR throughput',
    topic: 'speed',
    method: `Higher is better. Two Services of the same Pods take turns, among 500 with DSR: 16 HTTP clients, 64 UDP flows with one 64-byte echo in
flight each, and 100 MB downloads. The Node.js client and servers share the cores, which narrows any difference.`,
    products: ['Carillon DSR', 'kube-proxy'],
    rows: [{ name: 'new connections' }, { name: 'small packets' }, { name: 'single download' }],
  },
  {
    title: 'DSR rule updates',
    topic: 'dsr-rules',
    method: `One node with 500 Services of two ports, whose peers are simulated. CPU is that of the DSR code, nft and the kernel; memory is the
peak RSS of nft. Detours are removed by a second update, once the moved connections have ended.`,
    products: ['3 Pods, 10 nodes', '30 Pods, 100 nodes'],
    rows: [
      'one Pod added: CPU',
      'one Pod added: memory',
      'detours removed: CPU',
      'first load: CPU',
      'first load: memory',
    ].map(name => ({ name })),
  },
  {
    title: 'Random faults',
    topic: 'chaos',
    method: `Each run is a seeded history of up to nine faults, applied to all three products at the same time: link down, silent and one-way
cuts, packet loss, partitions, \`kill -9\`, SIGTERM, SIGSTOP, VM pauses and reboots. A history has two or three hosts, and half have
\`--sticky\` and \`nopreempt\`. keepalived's number is \`advert_int\` (default 1). Neither product is tuned otherwise: for example,
\`garp_master_refresh\` would shorten keepalived's outages from stale ARP entries. Cells are sums or maxima over all histories, not medians.

An outage is time in which a healthy host could serve, and a client that probes every 20 ms got no reply within 100 ms. A host is healthy from
the moment that its fault ends, so a restart counts in full, including [Carillon's slower start](#memory-and-startup). Only the first start,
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
    title: 'Embedded speaker',
    topic: 'embedded',
    method: `Three hosts. The first rows are the downtime of one VIP, with a request every 5 ms; a plain link cut is in the
[comparison with keepalived](../docs/benchmarks.md#vip-failover-between-hosts). The other rows have 10,000 addresses. CPU is that of each main
thread from the call until 1.5 s after the announcement, so it includes the row "no call".`,
    products: ['createSpeaker', 'carillon run'],
    rows: [
      { name: 'kill -9' },
      ...[
        'link cut, the program blocks for 200 ms at a time',
        'all at once: until every node reports all as announced',
        'all at once: addresses acquired twice',
        'CPU: no call',
        'CPU: list unchanged',
        'CPU: list unchanged, the call alone',
        'CPU: one address added',
        'CPU: AddressPool.assign, all new',
        'requests for one shared health check URL',
      ].map(name => ({ name, only: ['createSpeaker'] })),
    ],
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
speakers run on a simulated clock, with \`accept: false\` and an announcer that does nothing.`,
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
    title: 'Leased VIP under load',
    topic: 'pgbench',
    method: `Twenty pgbench sessions saturate the machine for ten minutes, at the VIP of the [Patroni guide](../docs/hosts/leased-vip.md#patroni). In the second
half, Carillon is restarted on each host in turn.`,
    products: carillon,
    rows: ['transactions', 'broken sessions', 'time with two holders'].map(name => ({ name })),
  },
  {
    title: 'Routed VIP',
    topic: 'routed',
    method: `Three hosts announce a VIP to FRR or BIRD, which forwards with ECMP. The hosts run \`carillon run\`, or BIRD with a health script of the same
period and thresholds. A client behind the router makes 50 new connections a second, which fail after 0.8 s, and keeps 60 open. A change of
the next hops also rehashes connections to healthy hosts. FRR's order of the next hops varies between runs, and with it each host's share.

One speaker is killed, or stalled with SIGSTOP for 15 s. One backend dies just after a health check. The cut is silent, and BFD has three
intervals of 300 ms. The rolling restart uses graceful restart. The router restarts without closing its connections, and then connects to
the hosts every second. FRR then orders the next hops as their routes arrive. If that differs from the order before the restart, it rehashes
open connections: between none and all of them break. Other tests kept both cores busy during this run.`,
    products: ['FRR', 'BIRD'].flatMap(router => [`Carillon behind ${router}`, `BIRD behind ${router}`]),
    rows: ['kill', 'stall', 'dead backend', 'cut with BFD', 'rolling restart', 'router restart'].flatMap(
      event => [
        { name: `${event}: failed`, label: `${event}: failed new connections` },
        { name: `${event}: broken`, label: `${event}: broken open connections` },
      ],
    ),
  },
  {
    title: 'False changes of the route rank',
    topic: 'false-ranks',
    method: `Three healthy hosts with \`rankRoutes\` announce a VIP to BIRD for ten minutes. Each core runs an endless loop, and each host loses 2 % of
the packets from the other hosts and the router. A client keeps 60 connections open.`,
    products: carillon,
    rows: ['hosts taken for dead', 'changes of the next hops', 'broken open connections'].map(name => ({
      name,
    })),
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
    title: 'Simulated scale',
    topic: 'simulation',
    method: `Gossip only, with a model of its CPU time and one core for each member. A quarter of the members is partitioned, and then returns.
Each lost member has an arbitrary survivor as its standby. Traffic is counted per member, for 8 s or until convergence, without TCP. 5,000 members would need more memory than the machine has.`,
    products: carillon,
    rows: [
      'idle: packets per member',
      'idle: bytes per member',
      'rack lost: until the standbys know',
      'rack lost: until converged',
      'rack lost: packets per member',
      'rack lost: bytes per member',
      'rack returns: until converged',
      'false failures',
    ].map(name => ({ name: `1000 members on 1000 cores, ${name}`, label: `1,000 members, ${name}` })),
  },
  {
    title: 'Simulated rack loss',
    topic: 'rack',
    method:
      'Whole speakers in the [simulator](../test/support/simulator/README.md), where code takes no time. A random quarter loses power; a client uses 20 VIPs.',
    products: carillon,
    rows: ['', ', 99th percentile'].map(end => ({
      name: `100 speakers, rack lost: downtime of the worst VIP${end}`,
    })),
  },
  {
    title: 'API server load',
    topic: 'api-load',
    method: `Of each speaker, against a simulated API server with 100 Services. Nodes have 8 kB and speaker Pods 6 kB, padded with text that
barely compresses. A rack is a quarter of the Nodes. Speakers also list the speaker Pods every 5 minutes for each 200 Pods.`,
    products: ['1,000 nodes', '5,000 nodes'],
    rows: [
      { name: 'start: read requests' },
      { name: 'start: received' },
      { name: 'open watches' },
      { name: 'rack lost: received' },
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
  {
    title: 'Memory and startup',
    topic: 'kubernetes',
    method:
      'Against a simulated API server. The resident size (RSS) includes about 45 MB of the Node.js binary.',
    products: carillon,
    rows: [
      { name: 'memory of the controller with 10,000 Services', label: 'controller RSS, 10,000 Services' },
      {
        name: 'memory of a single speaker that announces all IPs',
        label: 'speaker RSS, announcing 10,200 IPs',
      },
      {
        name: 'start to first announcement',
        label: '`carillon run`, without Kubernetes: start to first announcement',
        topic: 'start',
      },
    ],
  },
]
