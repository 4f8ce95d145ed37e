// Follows the README of each reusable package in an empty folder: its install commands, and then every example.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { compile, compilerOptions } from '../../support/compile.ts'
import { cable, Namespace, ready } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { must } from './support/install.ts'
import { packages, run } from './support/packed.ts'
import { type Snippet, snippetsOf, standalone } from './support/snippets.ts'

interface Example extends Snippet {
  readonly short: string
  readonly file: string
}

const folder = mkdtempSync(join(tmpdir(), 'carillon-standalone-'))
const readmes = packages.filter(({ short }) => standalone.includes(short))
const examples: readonly Example[] = readmes.flatMap(({ short, readme }) =>
  snippetsOf(readme)
    .filter(({ language }) => language === 'ts')
    .map((snippet, at) => ({ ...snippet, short, file: `example-${at + 1}` })),
)

/** An empty registry for the scope `@carillon`: a package that the install command omits cannot come from elsewhere. */
const registry = createServer((_, response) => response.writeHead(404).end())

beforeAll(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening')
  const { port } = registry.address() as AddressInfo
  const settings = `@carillon:registry=http://127.0.0.1:${port}/\nprefer-offline=true\naudit=false\n`
  for (const { short, readme, tarball } of readmes) {
    const cwd = join(folder, short)
    mkdirSync(cwd)
    writeFileSync(join(cwd, 'package.json'), '{ "private": true }')
    writeFileSync(join(cwd, '.npmrc'), settings)
    writeFileSync(
      join(cwd, 'tsconfig.json'),
      JSON.stringify({ compilerOptions: { ...compilerOptions, noEmit: true } }),
    )
    const commands = snippetsOf(readme).flatMap(({ language, text }) => (language === 'sh' ? text : []))
    await must('sh', ['-ec', commands.join('').replace('/path/to/clone/npm', dirname(tarball))], cwd)
  }
  // Each example is valid as JavaScript and as TypeScript.
  for (const { short, file, text } of examples)
    for (const extension of ['mjs', 'mts']) writeFileSync(join(folder, short, `${file}.${extension}`), text)
})
afterAll(() => {
  registry.close()
  rmSync(folder, { recursive: true, force: true })
})

it.each(standalone)('the examples of %s compile in strict TypeScript', short => {
  expect(compile(join(folder, short))).toBe('')
})

it.each(examples.filter(({ runs }) => runs))('$file of $short prints its output', async example => {
  const result = await run(process.execPath, [`${example.file}.mjs`], { cwd: join(folder, example.short) })
  expect(result).toEqual({ printed: example.output, code: 0, signal: null })
})

/** Whether and when gossip prints these warnings depends on the timing of the peer's start and failure. */
const membershipWarnings =
  /^(this node is isolated|this process was paused|cannot join 10\.0\.0\.2:7946: no response)[^{]*\{[^}]*\}\n/gm

const birdConfig = `
router id 10.0.0.254;
protocol device {}
protocol bfd { neighbor 10.0.0.1 local 10.0.0.254; }
template bgp host { local 10.0.0.254 as 65000; passive; ipv4 { import all; export none; }; }
protocol bgp a from host { neighbor 10.0.0.1 as 65001; }
protocol bgp b from host { neighbor 10.0.0.2 as 65001; }`

describeLab('with real sockets', ['arping', 'ndisc6', 'bird', 'serf', 'unshare'], () => {
  let hosts: Readonly<Record<'node-a' | 'node-b' | 'router', Namespace>>
  const children: ChildProcess[] = []
  const birdSocket = join(folder, 'bird.ctl')
  const eventually = <T>(read: () => T) => expect.poll(read, { timeout: 60_000, interval: 100 })

  beforeEach(async () => {
    hosts = { 'node-a': new Namespace('a'), 'node-b': new Namespace('b'), router: new Namespace('router') }
    const { router } = hosts
    router.ip('link', 'add', 'lan', 'up', 'type', 'bridge')
    router.ip('address', 'add', '10.0.0.254/24', 'dev', 'lan')
    router.ip('address', 'add', 'fe80::254/64', 'dev', 'lan', 'nodad')
    for (const [at, name] of (['node-a', 'node-b'] as const).entries()) {
      cable(hosts[name], router, { a: [`10.0.0.${at + 1}/24`, `fe80::${at + 1}/64`], b: [] })
      router.ip('link', 'set', 'eth0', 'down')
      router.ip('link', 'set', 'eth0', 'name', name, 'master', 'lan', 'up')
      await ready(hosts[name])
    }
    await ready(router, 'lan')
  })
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL')
    for (const namespace of Object.values(hosts)) namespace.remove()
  })

  /** Starts a program in the namespace of a host, with that host name. */
  function start(host: keyof typeof hosts, cwd: string, ...command: readonly string[]) {
    const named = ['unshare', '--uts', 'sh', '-ec', 'hostname "$0"; exec "$@"', host]
    const child = spawn('ip', ['netns', 'exec', hosts[host].name, ...named, ...command], { cwd })
    children.push(child)
    let printed = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', chunk => {
        printed += chunk
      })
    return { child, printed: () => printed.replace(membershipWarnings, ''), exit: once(child, 'close') }
  }

  const startExample = (host: keyof typeof hosts, { short, file }: Example) =>
    start(host, join(folder, short), process.execPath, `${file}.mjs`)
  const macOf = (host: keyof typeof hosts): string =>
    JSON.parse(hosts[host].ip('-json', 'link', 'show', 'eth0'))[0].address.toUpperCase()
  const arping = (ip: string): string => hosts.router.run('arping', '-c', '1', '-w', '5', '-I', 'lan', ip)
  const birdc = (command: string): string => hosts.router.run('birdc', '-s', birdSocket, command)
  const listening = (host: keyof typeof hosts) => eventually(() => hosts[host].run('ss', '-Hlntu'))

  async function startBird(): Promise<void> {
    writeFileSync(join(folder, 'bird.conf'), birdConfig)
    start('router', folder, 'bird', '-f', '-c', 'bird.conf', '-s', birdSocket)
    await listening('router').toContain(':179')
  }

  /** Runs an example on node-a until it has printed its documented output. */
  async function expectOutput(example: Example) {
    const program = startExample('node-a', example)
    await eventually(program.printed).toBe(example.output)
    return program
  }

  /** The check of each example, by a text that only this example contains. */
  const checks: Readonly<Record<string, (example: Example) => Promise<void>>> = {
    "announce(['10.0.0.100'])": async example => {
      const program = await expectOutput(example)
      expect(arping('10.0.0.100')).toContain(macOf('node-a'))
      program.child.kill('SIGINT')
      expect(await program.exit).toEqual([0, null])
    },
    'ndp.start': async example => {
      await expectOutput(example)
      expect(hosts.router.run('ndisc6', '-1', '2001:db8::100', 'lan')).toContain(macOf('node-a'))
    },
    "'192.168.1.240/32'": async example => {
      await startBird()
      await expectOutput(example)
      await eventually(() => birdc('show route 192.168.1.240/32')).toContain('via 10.0.0.1')
    },
    'new Bfd()': async example => {
      await startBird()
      await expectOutput(example)
      await eventually(() => birdc('show bfd sessions')).toMatch(/10\.0\.0\.1 .* Up /)
    },
    "'member:dead'": async example => {
      const a = startExample('node-a', example)
      await listening('node-a').toContain(':7946')
      const b = startExample('node-b', example)
      await eventually(a.printed).toContain('joined')
      b.child.kill('SIGKILL')
      await eventually(a.printed).toBe(example.output)
      a.child.kill('SIGINT')
      expect(await a.exit).toEqual([0, null])
    },
    delegateVersions: async example => {
      const key = readFileSync(join(folder, example.short, 'gossip.key'), 'utf8').trim()
      start('node-b', folder, 'serf', 'agent', '-node', 'serf-b', '-bind', '10.0.0.2', `-encrypt=${key}`)
      await listening('node-b').toContain(':7373')
      await expectOutput(example)
      await eventually(() => hosts['node-b'].run('serf', 'members')).toMatch(
        /node-a +10\.0\.0\.1:7946 +alive/,
      )
    },
    'keyFile.close()': async example => {
      const program = await expectOutput(example)
      expect(await program.exit).toEqual([0, null])
    },
    'HostMonitor.open': async example => {
      const member = examples.find(({ text }) => text.includes("'member:dead'")) as Example
      startExample('node-a', member)
      startExample('node-b', member)
      await listening('node-a').toContain(':7946')
      await listening('node-b').toContain(':7946')
      const monitor = startExample('router', example)
      // A host that has never answered is not declared dead.
      await eventually(() => hosts.router.run('ip', '-4', 'neighbour').match(/lladdr/g)).toHaveLength(2)
      await setTimeout(2000)
      hosts['node-b'].ip('link', 'set', 'eth0', 'down')
      await eventually(monitor.printed).toContain("dead: [ 'node-b' ]")
    },
    'function reconcile': async example => {
      expect(readFileSync(new URL('../../../examples/by-hand/main.mjs', import.meta.url), 'utf8')).toBe(
        example.text,
      )
      await startBird()
      const owner = startExample('node-a', example)
      await eventually(owner.printed).toBe('node-a claims 10.0.0.100\n')
      const standby = startExample('node-b', example)
      await eventually(() => birdc('show protocols').match(/Established/g)).toHaveLength(2)
      expect([arping('10.0.0.100'), standby.printed()]).toEqual([
        expect.stringContaining(macOf('node-a')),
        '',
      ])

      owner.child.kill('SIGKILL')
      await eventually(standby.printed).toBe(example.output)
      expect(arping('10.0.0.100')).toContain(macOf('node-b'))
      await eventually(() => birdc('show route 10.0.0.100/32').match(/via \S+/g)).toEqual(['via 10.0.0.2'])
    },
  }

  describe.each(examples.filter(({ runs }) => !runs))('$file of $short', example => {
    it('works against real peers', async () => {
      const matching = Object.entries(checks).filter(([mark]) => example.text.includes(mark))
      expect(matching).toHaveLength(1)
      await matching[0]?.[1](example)
    })
  })
})
