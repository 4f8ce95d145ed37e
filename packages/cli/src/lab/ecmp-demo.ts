import { mkdtemp } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { CarillonError } from '@carillon/runtime'
import { sessionLine } from '../sessions.ts'
import { type Printer, paint } from '../terminal.ts'
import { type Answer, sumUp } from './answers.ts'
import { type Demo, type DemoOptions, type Fault, runDemo } from './demo.ts'
import { LabClient } from './lab-client.ts'
import { LabNet, type LabPort } from './lab-net.ts'
import { LabSpeakers } from './lab-speakers.ts'
import { bgpManifests } from './manifests.ts'
import { nextHops } from './next-hops.ts'
import { findRouter, type RouterName } from './router.ts'
import type { RouterProgram } from './router-program.ts'

const nodes = new Map([
  ['node-a', '10.77.0.11'],
  ['node-b', '10.77.0.12'],
  ['node-c', '10.77.0.13'],
])
const addresses = ['10.99.0.100', 'fd99::100'] as const
const [address] = addresses
const asn = 64512
const router = { address: '10.77.0.1', asn: 64513 }

/** The output of `carillon lab --bgp --json`. */
export interface BgpLabReport {
  readonly router: string
  readonly address: string
  /** Next hops of the router before the failures. */
  readonly nextHops: readonly string[]
  /** Number of responses by node. */
  readonly answers: Readonly<Record<string, number>>
  readonly losses: readonly {
    readonly what: string
    readonly node: string
    /** Milliseconds until the router removed the node as a next hop. */
    readonly goneMs: number
    /** The longest time without a response, in milliseconds. */
    readonly gapMs: number
    /** Milliseconds from the repair until the node was a next hop again. */
    readonly backMs: number
  }[]
}

class RoutedLab implements AsyncDisposable {
  readonly net = new LabNet('lab')
  readonly speakers = new LabSpeakers(this.net, nodes, ['--rank-routes'])
  readonly #program: RouterProgram
  readonly #ports = new Map<string, LabPort>()
  #folder = ''
  #client: LabClient | undefined
  #closed = false

  constructor(program: RouterProgram) {
    this.#program = program
  }

  get answers(): readonly Answer[] {
    return this.#client?.answers ?? []
  }

  async build(): Promise<void> {
    const { net, speakers } = this
    // In /run of the lab, as the folder for temporary files may not be accessible to the router's user.
    this.#folder = await mkdtemp('/run/router-')
    await speakers.edit(bgpManifests({ nodes: [...nodes.keys()], addresses, asn, router }))
    await net.bridge('switch')
    await net.bridge('office')
    await net.host('router')
    await net.join('switch', 'router', [`${router.address}/24`, 'fd77::1/64'], 'eth0')
    await net.join('office', 'router', ['10.78.0.1/24', 'fd78::1/64'], 'eth1')
    await net.sysctl('router', {
      'net.ipv4.ip_forward': 1,
      'net.ipv6.conf.all.forwarding': 1,
      // Balances by connection, not by address.
      'net.ipv4.fib_multipath_hash_policy': 1,
      'net.ipv6.fib_multipath_hash_policy': 1,
    })
    await net.host('client')
    await net.join('office', 'client', ['10.78.0.2/24', 'fd78::2/64'])
    await this.#defaultRoute('client', '10.78.0.1', 'fd78::1')
    for (const [node, at] of nodes) {
      await net.host(node)
      this.#ports.set(node, await net.join('switch', node, [`${at}/24`, `fd77::${at.split('.')[3]}/64`]))
      await this.#defaultRoute(node, router.address, 'fd77::1')
      await net.serve(node, addresses)
      speakers.serveWeb(node)
      speakers.start(node)
    }
    await this.#program.start({
      net,
      host: 'router',
      asn: router.asn,
      routerId: router.address,
      neighbours: [...nodes].map(([node, at]) => ({ name: node.replace('-', '_'), address: at })),
      neighbourAsn: asn,
      folder: this.#folder,
    })
  }

  async #defaultRoute(host: string, via4: string, via6: string): Promise<void> {
    await this.net.ipIn(host, 'route', 'add', 'default', 'via', via4)
    await this.net.ipIn(host, '-6', 'route', 'add', 'default', 'via', via6)
  }

  startClient(): void {
    this.#client = new LabClient(this.net, 'client', address)
  }

  async cut(node: string, cut: boolean): Promise<void> {
    const port = this.#ports.get(node)
    if (port) await this.net.cut(port, cut)
  }

  /** The nodes that are next hops of the router for an address. */
  async hops(of: string = address): Promise<readonly string[]> {
    const found = await nextHops(this.net, 'router', of)
    return [...nodes]
      .filter(([, at]) => found.some(hop => hop === at || hop === `fd77::${at.split('.')[3]}`))
      .map(([node]) => node)
  }

  /** Waits until the next hops are as expected, and returns the milliseconds that took. Throws `LAB_UNAVAILABLE`. */
  async until(what: string, accept: (hops: readonly string[]) => boolean): Promise<number> {
    const start = performance.now()
    while (!this.#closed && performance.now() - start < 60_000) {
      if (accept(await this.hops())) return performance.now() - start
      await pause(5)
    }
    throw new CarillonError('LAB_UNAVAILABLE', `timed out after a minute waiting for ${what}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    await this.net[Symbol.asyncDispose]()
    await this.speakers[Symbol.asyncDispose]()
  }
}

/**
 * Builds a lab with a router, fails each next hop in turn, and prints the results. Returns the exit code.
 * Throws `LAB_UNAVAILABLE` without a router.
 */
export async function runEcmpDemo(
  options: DemoOptions & { readonly router?: RouterName },
  terminal: Printer,
): Promise<number> {
  const program = await findRouter(options.router)
  await using lab = new RoutedLab(program)
  const demo: Demo<BgpLabReport> = {
    run: print => run(lab, program.name, terminal, print),
    problems: ({ nextHops: hops, losses }) => [
      ...(everyNode(hops) ? [] : [`the router has ${hops.length} next hops instead of ${nodes.size}`]),
      ...(losses.length > 0 ? [] : ['the client saw no failover']),
    ],
    summary: ({ losses }) =>
      `The router removed a node ${losses.length} times. The longest downtime at the client was ${Math.round(Math.max(...losses.map(({ gapMs }) => gapMs)))} ms.\n` +
      'Next, share a VIP between your own hosts: "carillon run --help".',
  }
  return await runDemo(demo, options, terminal)
}

const everyNode = (hops: readonly string[]): boolean => hops.length === nodes.size

async function run(
  lab: RoutedLab,
  name: string,
  terminal: Printer,
  print: (text: string) => void,
): Promise<BgpLabReport> {
  print(
    paint(
      terminal,
      'bold',
      `Three nodes, a router (${name}) and a client behind it, each in a network namespace`,
    ),
  )
  await lab.build()
  print(
    `  nodes ${[...nodes.keys()].join(', ')}: each runs "carillon run --rank-routes", which announces by BGP to the router`,
  )
  print(`  the Service default/web has the addresses ${addresses.join(' and ')}\n`)
  await lab.until('three next hops at the router', everyNode)
  for (const vip of addresses) await show(lab, print, vip)
  const status = await lab.speakers.status('node-a')
  for (const session of status?.sessions ?? [])
    print(`  node-a > ${sessionLine(session, status?.now ?? session.since)}`)

  lab.startClient()
  await pause(1500)
  const answers: Record<string, number> = {}
  for (const { node } of lab.answers) answers[node] = (answers[node] ?? 0) + 1
  const shares = Object.entries(answers)
    .sort()
    .map(([node, count]) => `${node} ${count}`)
  print(`  the client's connections were answered by ${shares.join(', ')}`)

  const losses: BgpLabReport['losses'][number][] = []
  for (const { title, node, inject, repair } of faults(lab)) {
    print(`\n${paint(terminal, 'bold', title)}`)
    const start = Math.max(0, lab.answers.length - 1)
    await inject()
    const goneMs = await lab.until(`the router to drop ${node}`, hops => !hops.includes(node))
    await pause(1000)
    const gapMs = sumUp(lab.answers.slice(start))?.gapMs ?? Number.NaN
    const took = paint(terminal, 'cyan', `${Math.round(goneMs)} ms`)
    print(`  the router dropped ${node} after ${took}; downtime: ${Math.round(gapMs)} ms`)
    await show(lab, print, address)
    await repair()
    const backMs = await lab.until(`${node} to be a next hop again`, everyNode)
    print(`  and when ${node} is back, it is a next hop again after ${Math.round(backMs)} ms`)
    losses.push({ what: title, node, goneMs, gapMs, backMs })
  }
  return { router: name, address, nextHops: await lab.hops(), answers, losses }
}

async function show(lab: RoutedLab, print: (text: string) => void, of: string): Promise<void> {
  print(`  the router sends ${of} to ${(await lab.hops(of)).join(', ') || 'no node'}`)
}

/** Ways for a node to fail. */
function faults(lab: RoutedLab): readonly (Fault & { readonly node: string })[] {
  const { speakers } = lab
  return [
    {
      title: 'kill -9 of the speaker on node-a',
      node: 'node-a',
      inject: () => speakers.signal('node-a', 'SIGKILL'),
      repair: () => speakers.restart('node-a'),
    },
    {
      title: 'The link of node-b is cut: without BFD, the others outrank its route',
      node: 'node-b',
      inject: () => lab.cut('node-b', true),
      repair: () => lab.cut('node-b', false),
    },
    {
      title: 'The speaker on node-c is stopped (SIGTERM)',
      node: 'node-c',
      inject: () => speakers.signal('node-c', 'SIGTERM'),
      repair: () => speakers.restart('node-c'),
    },
  ]
}
