import { CarillonError } from '@carillon/runtime'
import { type Printer, paint, table } from '../terminal.ts'
import { type Answer, type Seen, sumUp } from './answers.ts'
import { type Demo, type DemoOptions, runDemo } from './demo.ts'
import { LabClient } from './lab-client.ts'
import { LabNet, type LabPort } from './lab-net.ts'
import { LabSpeakers } from './lab-speakers.ts'
import { labManifests } from './manifests.ts'
import { pause } from './pause.ts'

const allNodes = ['node-a', 'node-b', 'node-c'] as const
const addresses = ['10.77.0.100', 'fd77::100'] as const
const [address] = addresses

/** The output of `carillon lab --json`. */
export interface LabReport {
  readonly address: string
  readonly owner: string
  readonly moves: readonly (Seen & { readonly what: string })[]
  /** Events that must not cause a failover. */
  readonly stays: readonly (Seen & { readonly what: string })[]
}

class Lab implements AsyncDisposable {
  readonly net = new LabNet('lab')
  readonly nodes: readonly string[]
  readonly speakers: LabSpeakers
  readonly #ports = new Map<string, LabPort>()
  #client: LabClient | undefined
  #closed = false

  constructor(nodes: readonly string[]) {
    this.nodes = nodes
    this.speakers = new LabSpeakers(
      this.net,
      new Map(nodes.map((node, i) => [node, `10.77.0.1${i + 1}`] as const)),
    )
  }

  async build(): Promise<void> {
    await this.edit([])
    await this.net.bridge('switch')
    await this.net.host('client')
    await this.net.join('switch', 'client', ['10.77.0.1/24', 'fd77::1/64'])
    for (const [i, node] of this.nodes.entries()) {
      await this.net.host(node)
      this.#ports.set(
        node,
        await this.net.join('switch', node, [`10.77.0.1${i + 1}/24`, `fd77::1${i + 1}/64`]),
      )
      await this.net.serve(node, addresses)
      this.speakers.serveWeb(node)
      this.speakers.start(node)
    }
  }

  get answers(): readonly Answer[] {
    return this.#client?.answers ?? []
  }

  /** Disconnects or reconnects a node. Its interface keeps its carrier, as behind a failed switch. */
  async cut(node: string, cut: boolean): Promise<void> {
    const port = this.#ports.get(node)
    if (port) await this.net.cut(port, cut)
  }

  /** Kills the speaker of a node, and waits until a new one is a member. */
  async restart(node: string): Promise<void> {
    this.speakers.signal(node, 'SIGKILL')
    await pause(500)
    this.speakers.start(node)
    await pause(2000)
  }

  edit(without: readonly string[]): Promise<void> {
    return this.speakers.edit(labManifests({ nodes: this.nodes, addresses, without }))
  }

  startClient(): void {
    this.#client = new LabClient(this.net, 'client', address)
  }

  /** Waits until the client gets a response from a node that matches `accept`. Throws `LAB_UNAVAILABLE` after 15 s. */
  async until(what: string, accept: (node: string) => boolean): Promise<string> {
    const end = performance.now() + 15_000
    while (!this.#closed && performance.now() < end) {
      const last = this.answers.at(-1)
      if (last && accept(last.node)) return last.node
      await pause(10)
    }
    throw new CarillonError('LAB_UNAVAILABLE', `timed out after 15 s waiting for: ${what}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Pending waits would keep the process alive.
    this.#closed = true
    await this.net[Symbol.asyncDispose]()
    await this.speakers[Symbol.asyncDispose]()
  }
}

/** Builds the lab, moves the address, and prints what happens. Returns the exit code. */
export async function runFailoverDemo(
  { pair, ...options }: DemoOptions & { readonly pair: boolean },
  terminal: Printer,
): Promise<number> {
  await using lab = new Lab(allNodes.slice(0, pair ? 2 : 3))
  const demo: Demo<LabReport> = {
    run: print => run(lab, terminal, print),
    problems: ({ moves, stays }) => [
      ...moves.flatMap(({ what, from, to }) => (to === from ? `${what}, but the VIP stayed on ${from}` : [])),
      ...stays.flatMap(({ what, changes }) =>
        changes > 0 ? `${what}, and the VIP moved ${changes} times` : [],
      ),
    ],
    summary: ({ moves }) =>
      `The VIP moved ${moves.length} times. The longest downtime at the client was ${Math.round(Math.max(...moves.map(({ gapMs }) => gapMs)))} ms.\n` +
      'Next, try the same with a BGP router: "carillon lab --bgp", or in a clone "npm start -- --bgp".',
  }
  return await runDemo(demo, options, terminal)
}

async function run(lab: Lab, terminal: Printer, print: (text: string) => void): Promise<LabReport> {
  const { nodes } = lab
  const count = nodes.length === 2 ? 'two' : 'three'
  print(paint(terminal, 'bold', `A bridge, ${count} nodes and a client, each in a network namespace`))
  await lab.build()
  print(
    `  nodes ${nodes.join(', ')}: each runs "carillon run" and a web server that answers with its node's name`,
  )
  print(`  the Service default/web has the addresses ${addresses.join(' and ')}\n`)
  lab.startClient()
  const owner = await lab.until('a first answer', () => true)
  // The first node owns the address until it has joined the others.
  await settled(lab)
  await show(lab, terminal, print, owner)

  const moves: (Seen & { what: string })[] = []
  const stays: (Seen & { what: string })[] = []
  const victim = lab.answers.at(-1)?.node ?? owner
  const watch = async (
    what: string,
    label: string,
    act: () => Promise<void> | void,
    accept: (node: string) => boolean,
    into = moves,
  ): Promise<void> => {
    const start = lab.answers.length - 1
    await act()
    const to = await lab.until(what, accept)
    await pause(400)
    const seen = sumUp(lab.answers.slice(start))
    if (!seen) return
    into.push({ what, ...seen })
    const gap = paint(terminal, 'cyan', `${Math.round(seen.gapMs)} ms`)
    print(`  ${label.padEnd(28)} answered by ${paint(terminal, 'green', to)}; downtime: ${gap}`)
  }
  const away = (node: string): boolean => node !== victim
  const back = (node: string): boolean => node === victim
  for (const { title, inject, repair } of faults(lab, victim)) {
    print(`\n${paint(terminal, 'bold', title)}`)
    await watch(title, 'then', inject, away)
    await show(lab, terminal, print, nodes.find(away) ?? owner)
    await watch(`${title}, and undone`, `and when ${victim} is back`, repair, back)
    await settled(lab)
  }
  const other = nodes.find(away) ?? ''
  const title = `The speaker on ${other}, which does not hold the address, is killed and restarted`
  print(`\n${paint(terminal, 'bold', title)}`)
  await watch(title, 'meanwhile', () => lab.restart(other), back, stays)
  return { address, owner: victim, moves, stays }
}

interface Fault {
  readonly title: string
  readonly inject: () => Promise<void> | void
  readonly repair: () => Promise<void> | void
}

/** Ways for a node to lose its address. Its web server stays reachable unless the link is cut. */
function faults(lab: Lab, victim: string): readonly Fault[] {
  const restart = (): void => lab.speakers.start(victim)
  return [
    {
      title: `The manifest is edited: ${victim} is no longer eligible`,
      inject: () => lab.edit([victim]),
      repair: () => lab.edit([]),
    },
    {
      title: `kill -9 of the speaker on ${victim}`,
      inject: () => lab.speakers.signal(victim, 'SIGKILL'),
      repair: restart,
    },
    {
      title: `The link of ${victim} is cut`,
      inject: () => lab.cut(victim, true),
      repair: () => lab.cut(victim, false),
    },
    {
      title: `The speaker on ${victim} is frozen (SIGSTOP)`,
      inject: () => lab.speakers.signal(victim, 'SIGSTOP'),
      repair: () => lab.speakers.signal(victim, 'SIGCONT'),
    },
    {
      title: `The speaker on ${victim} is stopped (SIGTERM)`,
      inject: () => lab.speakers.signal(victim, 'SIGTERM'),
      repair: restart,
    },
  ]
}

/** Waits until the same node has responded to the client for a while. */
async function settled(lab: Lab): Promise<void> {
  const end = performance.now() + 10_000
  let since = performance.now()
  let node = lab.answers.at(-1)?.node
  while (performance.now() < end && performance.now() - since < 700) {
    await pause(20)
    const now = lab.answers.at(-1)?.node
    if (now !== node) since = performance.now()
    node = now
  }
}

async function show(lab: Lab, terminal: Printer, print: (text: string) => void, node: string): Promise<void> {
  const status = await lab.speakers.status(node)
  const web = status?.services.find(service => service.name === 'web')
  if (web) {
    const rows = web.addresses.map(vip => [
      vip,
      paint(terminal, 'green', web.owner ?? 'none'),
      web.succession.join(' > '),
    ])
    for (const line of table(
      ['  ADDRESS', 'OWNER', 'FAILOVER ORDER'],
      rows.map(([first, ...rest]) => [`  ${first}`, ...rest]),
    )) {
      print(line)
    }
  }
  const neighbour = (await lab.net.ipIn('client', 'neigh', 'show', address)).trim()
  print(`  client's neighbour table: ${neighbour || 'nothing yet'}`)
}
