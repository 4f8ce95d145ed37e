import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { type Members, runChaos } from '../../support/chaos-events.ts'
import { eventually } from '../../support/eventually.ts'
import { Lab } from '../../support/lab/lab.ts'
import { describeLab } from '../../support/lab/needs.ts'

const tasks = Array.from({ length: 6 }, (_, i) => `part-${i}`)
const store = 'http://10.88.0.250:8080'
const program = (name: string): string =>
  fileURLToPath(new URL(`../../support/programs/${name}.mjs`, import.meta.url))

interface Worker {
  readonly name: string
  readonly process: string
  readonly address: string
  readonly child: ChildProcess
  readonly lines: readonly string[]
}

const hasJoined = ({ lines }: Worker): boolean => lines.some(line => line.startsWith('confirmed'))

interface RecordedTerm {
  readonly name: string
  readonly token: number
  readonly from: number
  readonly until: number
}

/** Worker processes in network namespaces that share tasks, and the store to which they write. */
class Workers implements Members, AsyncDisposable {
  readonly names: readonly string[]
  readonly all: Worker[] = []
  readonly #lab = new Lab('groups')
  readonly #present = new Map<string, Worker>()
  readonly #quorum: string

  constructor(count: number, quorum?: number) {
    this.names = Array.from({ length: count }, (_, i) => `worker-${i}`)
    this.#quorum = String(quorum ?? '')
  }

  async open(): Promise<void> {
    await this.#lab.addHost('store', ['10.88.0.250/24'])
    const child = this.#lab.net.spawn('store', process.execPath, [program('token-store'), '8080'])
    if (child.stdout) await once(child.stdout, 'data')
    for (const name of this.names) await this.#lab.net.host(name)
    for (const name of this.names) await this.start(name)
    // Ten processes need several seconds to start on two cores, and a process that is still loading cannot take over a task.
    await eventually('every worker to have joined', () => this.all.every(hasJoined) || undefined)
  }

  present(): readonly string[] {
    return [...this.#present.keys()]
  }

  /** Starts a worker process with an address that has not been used before. */
  async start(name: string): Promise<void> {
    const number = this.all.length + 1
    const address = `10.88.0.${number}`
    const own = `${name}-${number}`
    await this.#lab.net.ipIn(name, 'link', 'delete', 'eth0').catch(() => undefined)
    await this.#lab.addLink(name, 'eth0', [`${address}/24`])
    const args = [
      program('group-worker'),
      name,
      own,
      address,
      this.#lab.keyFile,
      join(this.#lab.folder, 'addresses'),
      store,
      ...tasks,
    ]
    const child = this.#lab.net.spawn(name, process.execPath, args, {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, QUORUM: this.#quorum },
    })
    const lines: string[] = []
    let rest = ''
    child.stdout?.on('data', (chunk: Buffer) => {
      const parts = (rest + chunk.toString()).split('\n')
      rest = parts.pop() ?? ''
      lines.push(...parts)
    })
    const worker = { name, process: own, address, child, lines }
    this.all.push(worker)
    this.#present.set(name, worker)
    this.#list()
  }

  #list(): void {
    const addresses = [...this.#present.values()].map(({ address }) => address)
    writeFileSync(join(this.#lab.folder, 'addresses'), addresses.join('\n'))
  }

  async happen(what: string, name: string, other: string, ms: number): Promise<void> {
    const worker = this.#present.get(name)
    const filter = (member: string, from: readonly string[]): Promise<void> =>
      this.#lab.dropInbound(
        member,
        `ip saddr { ${from.map(peer => this.#present.get(peer)?.address).join()} }`,
      )
    const others = this.present().filter(
      peer => peer !== name && (!['split', 'bridge'].includes(what) || peer !== other),
    )
    if (what === 'kill' || what === 'leave') {
      const ended = once(worker?.child as ChildProcess, 'exit')
      worker?.child.kill(what === 'kill' ? 'SIGKILL' : 'SIGTERM')
      await ended
      this.#present.delete(name)
      this.#list()
    } else if (what === 'freeze') worker?.child.kill('SIGSTOP')
    else if (what === 'thaw') for (const { child } of this.#present.values()) child.kill('SIGCONT')
    else if (what === 'set clock') worker?.child.stdin?.write(`${ms}\n`)
    else {
      for (const peer of this.present()) await this.#lab.net.exec(peer, 'nft', ['flush', 'ruleset'])
      if (what === 'heal') return
      const part = what === 'split' ? [...new Set([name, other])] : [name]
      if (what !== 'deafen') for (const peer of others) await filter(peer, part)
      if (what !== 'silence') for (const peer of part) await filter(peer, others)
    }
  }

  pass(ms: number): Promise<unknown> {
    return pause(ms)
  }

  async state(): Promise<{
    readonly idle: Readonly<Record<string, number>>
    readonly faults: readonly string[]
  }> {
    const { stdout } = await this.#lab.net.exec('store', 'curl', ['--silent', store])
    return JSON.parse(stdout)
  }

  async idle(): Promise<readonly string[]> {
    const { idle } = await this.state()
    return tasks.filter(task => (idle[task] ?? Number.POSITIVE_INFINITY) > 500)
  }

  /** The terms of a task by token, each with the first and the last time at which it ran. Needs a quorum. */
  terms(task: string): readonly RecordedTerm[] {
    const terms = new Map<number, RecordedTerm>()
    for (const { name, lines } of this.all)
      for (const line of lines.filter(text => text.startsWith(`ran ${task} `))) {
        const [token = 0, at = 0] = line.split(' ').slice(2).map(Number)
        terms.set(token, { name, token, from: terms.get(token)?.from ?? at, until: at })
      }
    return [...terms.values()].sort((a, b) => a.token - b.token)
  }

  /** Lists messages that were confirmed to the sender but never delivered, and deliveries out of order. */
  missing(): readonly string[] {
    return this.all.flatMap(({ process: from, lines }) => {
      const received = (worker: Worker): readonly number[] =>
        worker.lines.flatMap(line => (line.startsWith(`heard ${from} `) ? [Number(line.split(' ')[2])] : []))
      const all = this.all.map(worker => [worker, received(worker)] as const)
      const late = all.flatMap(([to, numbers]) =>
        numbers.some((number, i) => i > 0 && number <= (numbers[i - 1] ?? 0))
          ? [`${from} to ${to.process}, out of order`]
          : [],
      )
      const known = new Set(
        all.flatMap(([to, numbers]) => numbers.map(number => `confirmed ${number} ${to.name}`)),
      )
      return [
        ...late,
        ...lines
          .filter(line => line.startsWith('confirmed') && !known.has(line))
          .map(line => `${from}: ${line}`),
      ]
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lab[Symbol.asyncDispose]()
  }
}

describeLab('ten group members that share tasks', ['nft', 'curl'], () => {
  it('resumes each task within three seconds of every injected failure, and loses no confirmed message', async () => {
    await using workers = new Workers(10)
    await workers.open()
    const { lines, faults } = await runChaos(workers, seededRandom(1), 25)
    const history = lines.join('\n')
    expect(workers.all.flatMap(worker => worker.lines).length).toBeGreaterThan(1000)
    expect([...faults, ...(await workers.state()).faults, ...workers.missing()], history).toEqual([])
    expect(await workers.idle(), history).toEqual([])
  })
})

describeLab('five group members with a quorum of three', ['nft', 'curl'], () => {
  it('replaces a failed, paused or partitioned leader without overlap', async () => {
    await using workers = new Workers(5, 3)
    await workers.open()
    const [task = ''] = tasks
    const leaderAfter = (token: number): Promise<RecordedTerm> =>
      eventually(`a term of ${task} after the token ${token}`, async () => {
        const last = workers.terms(task).at(-1)
        return last && last.token > token && (await workers.idle()).length === 0 ? last : undefined
      })
    let leader = await leaderAfter(0)
    for (const fault of ['silence', 'deafen', 'bridge', 'freeze', 'kill']) {
      const other = workers.names.find(name => name !== leader.name) as string
      await workers.happen(fault, leader.name, other, 0)
      leader = await leaderAfter(leader.token)
      await workers.happen(fault === 'freeze' ? 'thaw' : 'heal', '', '', 0)
    }
    for (const terms of tasks.map(name => workers.terms(name)))
      expect(
        terms.filter((term, i) => term.from < (terms[i - 1]?.until ?? 0)),
        JSON.stringify(terms),
      ).toEqual([])
    expect((await workers.state()).faults).toEqual([])
  })
})
