import { CarillonError } from '@carillon/runtime'
import { type Printer, paint, table } from '../terminal.ts'
import { type Seen, sumUp } from './answers.ts'
import { type Demo, type DemoOptions, type Fault, runDemo } from './demo.ts'
import { type FailoverLab, labAddresses } from './failover-lab.ts'

const [address] = labAddresses

/** The output of `carillon lab --json`. */
export interface LabReport {
  readonly address: string
  readonly owner: string
  readonly moves: readonly (Seen & { readonly what: string })[]
  /** Events that must not cause a failover. */
  readonly stays: readonly (Seen & { readonly what: string })[]
}

/** Builds the lab, moves the address, and prints what happens. Returns the exit code. */
export async function runFailoverDemo(
  lab: FailoverLab,
  options: DemoOptions,
  terminal: Printer,
): Promise<number> {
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
      'Next, fail nodes yourself with "--dashboard", or on Linux try a BGP router with "--bgp".\n' +
      'In a clone, that is "npm start -- --dashboard".',
  }
  return await runDemo(demo, options, terminal)
}

async function run(lab: FailoverLab, terminal: Printer, print: (text: string) => void): Promise<LabReport> {
  const { nodes } = lab
  print(paint(terminal, 'bold', lab.title))
  await lab.build()
  print(`  nodes ${nodes.join(', ')}: each runs ${lab.programs}`)
  print(`  the Service default/web has the addresses ${labAddresses.join(' and ')}\n`)
  const owner = await until(lab, 'a first answer', () => true)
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
    const to = await until(lab, what, accept)
    await lab.pause(400)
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
  await watch(title, 'meanwhile', () => killAndRestart(lab, other), back, stays)
  return { address, owner: victim, moves, stays }
}

/** Ways for a node to lose its address. Its web server stays reachable unless the link is cut. */
function faults(lab: FailoverLab, victim: string): readonly Fault[] {
  const restart = (): Promise<void> | void => lab.start(victim)
  return [
    {
      title: `The manifest is edited: ${victim} is no longer eligible`,
      inject: () => lab.edit([victim]),
      repair: () => lab.edit([]),
    },
    {
      title: `kill -9 of the speaker on ${victim}`,
      inject: () => lab.signal(victim, 'SIGKILL'),
      repair: restart,
    },
    {
      title: `The link of ${victim} is cut`,
      inject: () => lab.cut(victim, true),
      repair: () => lab.cut(victim, false),
    },
    {
      title: `The speaker on ${victim} is frozen (SIGSTOP)`,
      inject: () => lab.signal(victim, 'SIGSTOP'),
      repair: () => lab.signal(victim, 'SIGCONT'),
    },
    {
      title: `The speaker on ${victim} is stopped (SIGTERM)`,
      inject: () => lab.signal(victim, 'SIGTERM'),
      repair: restart,
    },
  ]
}

/** Kills the speaker of a node, and waits until a new one is a member. */
async function killAndRestart(lab: FailoverLab, node: string): Promise<void> {
  lab.signal(node, 'SIGKILL')
  await lab.pause(500)
  await lab.start(node)
  await lab.pause(2000)
}

/** Waits until the client gets a response from a node that matches `accept`. Throws `LAB_UNAVAILABLE` after 15 s. */
async function until(lab: FailoverLab, what: string, accept: (node: string) => boolean): Promise<string> {
  const end = lab.now() + 15_000
  while (lab.now() < end) {
    const last = lab.answers.at(-1)
    if (last && accept(last.node)) return last.node
    await lab.pause(10)
  }
  throw new CarillonError('LAB_UNAVAILABLE', `timed out after 15 s waiting for: ${what}`)
}

/** Waits until the same node has responded to the client for a while. */
async function settled(lab: FailoverLab): Promise<void> {
  const end = lab.now() + 10_000
  let since = lab.now()
  let node = lab.answers.at(-1)?.node
  while (lab.now() < end && lab.now() - since < 700) {
    await lab.pause(20)
    const now = lab.answers.at(-1)?.node
    if (now !== node) since = lab.now()
    node = now
  }
}

async function show(
  lab: FailoverLab,
  terminal: Printer,
  print: (text: string) => void,
  node: string,
): Promise<void> {
  const status = await lab.status(node)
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
  const neighbour = await lab.neighbour()
  print(`  client's neighbour table: ${neighbour || 'nothing yet'}`)
}
