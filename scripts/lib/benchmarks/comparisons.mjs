// The comparisons with other products in docs/benchmarks.md. Each release measures them again, on an idle machine.

/** @import { Table } from './pages.mjs' */

const carillon = ['Carillon']
const withDsr = ['Carillon', 'Carillon DSR']

/** @type {Table[]} */
export const comparisons = [
  {
    title: 'Layer 2 failover in Kubernetes',
    topic: 'metallb',
    method: `Three nodes; a request every 25 ms to a Pod on a healthy node. Tuned MetalLB has a twentieth of memberlist's default timers:
\`ProbeInterval\` 50 ms, \`ProbeTimeout\` 25 ms, \`GossipInterval\` 10 ms. The memory of the three speakers is read after those runs and two
further minutes with 100 Services, of which one is replaced about every second. Private memory is the part that only the speaker has written.`,
    products: ['Carillon', 'MetalLB', 'MetalLB tuned'],
    rows: [
      { name: 'link cut: downtime' },
      { name: 'false failovers', label: 'false failovers with busy cores and 10 % gossip loss' },
      { name: 'speaker memory (RSS)', label: 'speaker RSS', only: ['Carillon', 'MetalLB'] },
      { name: 'speaker memory (private)', label: 'speaker private memory', only: ['Carillon', 'MetalLB'] },
    ],
  },
  {
    title: 'Established connections',
    topic: 'connections',
    method: `Twenty TCP connections to a Pod on each of three nodes, with traffic policy \`Cluster\`. The link of the announcing node is cut; a
connection is lost if it ends or stalls for 3.5 s. Direct server return (DSR) is off by default.`,
    products: [...withDsr, 'MetalLB tuned'],
    rows: [{ name: 'connections lost' }, { name: 'connections to Pods on healthy nodes lost' }],
  },
  {
    title: 'VIP failover between hosts',
    topic: 'failover',
    method: `Downtime for a client that probes every 5 ms. \`fast\` (the default) and \`fastest\` are gossip profiles; keepalived's number is \`advert_int\` (default 1).
The memory is the RSS of all processes of a host, a few seconds after the start of a pair.`,
    products: ['Carillon', 'Carillon fastest', 'keepalived 1', 'keepalived 0.1', 'keepalived 0.01'],
    rows: [
      { name: 'link cut, IPv4, 2 hosts', label: 'link cut, 2 hosts' },
      { name: 'link cut, IPv4, 3 hosts', label: 'link cut, 3 hosts' },
      {
        name: 'link cut, IPv4, 3 hosts, busy cores',
        label: 'link cut, 3 hosts reloading 10,000 Services',
        only: carillon,
      },
      { name: 'SIGTERM, IPv4, 2 hosts', label: 'handover on SIGTERM, 2 hosts' },
      { name: 'memory (RSS)', label: 'memory per host', only: ['Carillon', 'keepalived 1'] },
    ],
  },
  {
    title: 'False failures',
    topic: 'gossip',
    method: 'Reports of a healthy peer as failed, summed over five members. memberlist has its LAN defaults.',
    products: ['Carillon', 'Carillon fastest', 'Go memberlist'],
    rows: [{ name: 'false failure reports', label: 'busy cores and 10 % UDP loss' }],
  },
  {
    title: 'Patroni',
    topic: 'patroni',
    method:
      "The [guide's](hosts/leased-vip.md#patroni) three hosts, and vip-manager with its defaults, each in front of a cluster of their own. Patroni has `ttl` 10,\n`loop_wait` 1, `retry_timeout` 4 and `master_start_timeout` 0. Two clients commit every 10 ms, one through DNAT. The rounds take turns with\nthe five faults below and a partition, and further switchovers follow. The manager of the VIP is killed or stopped on the primary, and a switchover follows. Each fault lasts\nuntil 3 s after the promotion. A host counts as a holder while its own programs reach it at the VIP.\nCarillon polls `/primary`, while vip-manager reads the leader's key in etcd. Both clusters run at the same time.\n\nSingle rounds vary widely: Carillon polls every 250 ms, vip-manager every second, and a client retries an unanswered connection after 300 ms.\nA stopped Carillon cannot return its lease, so the new primary waits until that has expired.",
    products: ['Carillon', 'vip-manager'],
    rows: [
      { name: 'time with two holders' },
      ...['switchover', 'PostgreSQL killed', 'manager killed', 'manager stopped', 'link cut'].map(fault => ({
        name: `${fault}: promotion to first commit`,
      })),
    ],
  },
  {
    title: 'BGP failover without BFD',
    topic: 'silent-cut',
    method: `Three hosts announce a VIP to FRR or BIRD. One host's switch port then drops all frames. The time ends when the router's kernel
no longer forwards to that host. Carillon has [\`rankRoutes\`](network/bgp.md#fast-failover-without-bfd) and a hold time of 90 s. BFD has three intervals of 300 ms.
Each outage lasts more than a second. After a shorter one, gossip allows that host about 400 ms more for a minute, so that it does not flap.`,
    products: ['Carillon', 'BIRD with BFD', 'BIRD with a hold time of 3 s'],
    rows: ['FRR, eBGP', 'FRR, iBGP', 'BIRD, eBGP', 'BIRD, iBGP'].map(router => ({
      name: `behind ${router}`,
    })),
  },
  {
    title: 'BGP failover with BFD',
    topic: 'bfd',
    method:
      'Two hosts announce a VIP to a BIRD router. Downtime for a client that probes every 5 ms, when the link of its host is cut.',
    products: ['Carillon', 'BIRD'],
    rows: [50, 10].map(ms => ({
      name: `link cut, 3 x ${ms} ms: downtime`,
      label: `three intervals of ${ms} ms`,
    })),
  },
  {
    title: 'BGP',
    topic: 'bgp',
    method: `Each product sends 10,000 routes to BIRD over one session. Times start with the command: a call of Carillon's \`BgpSpeaker\`, a reload
of BIRD's static routes, FRR's \`network\` statements, and GoBGP's MRT import and \`del all\`. The cold round is the first of a new
process, so Carillon's times include the warm-up of V8's compiler. The warm round is its fifth. Memory is the peak RSS.`,
    products: ['Carillon', 'BIRD', 'FRR', 'GoBGP'],
    rows: [
      { name: 'until received', label: 'cold: until received' },
      { name: 'until withdrawn', label: 'cold: until withdrawn' },
      { name: 'warm, until received', label: 'warm: until received', only: ['Carillon', 'BIRD'] },
      { name: 'warm, until withdrawn', label: 'warm: until withdrawn', only: ['Carillon', 'BIRD'] },
      { name: 'one change, until received', label: 'one more or one less route: until received' },
      { name: 'sender memory', label: 'sender memory' },
    ].map(row => ({ ...row, name: `10,000 routes to BIRD: ${row.name}` })),
  },
]

/**
 * The table in README.md. `peers` maps each product to its label.
 *
 * @type {{ label: string, topic: string, name: string, peers: Record<string, string> }[]}
 */
export const headlines = [
  {
    label: 'Layer 2, in a three-node Kubernetes cluster',
    topic: 'metallb',
    name: 'link cut: downtime',
    peers: { MetalLB: 'MetalLB', 'MetalLB tuned': 'tuned' },
  },
  {
    label: 'Layer 2, between two hosts',
    topic: 'failover',
    name: 'link cut, IPv4, 2 hosts',
    peers: { 'keepalived 1': 'keepalived', 'keepalived 0.01': 'tuned' },
  },
  {
    label: 'BGP without BFD, with `rankRoutes`, behind FRR',
    topic: 'silent-cut',
    name: 'behind FRR, eBGP',
    peers: { 'BIRD with BFD': 'BIRD with BFD', 'BIRD with a hold time of 3 s': 'with a hold time of 3 s' },
  },
]
