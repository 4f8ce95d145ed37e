import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { compile } from '../../support/compile.ts'
import { freePort } from '../../support/free-port.ts'
import { missing } from '../../support/missing.ts'
import { must } from './support/install.ts'
import { packages, project, readersProject, run } from './support/packed.ts'

const script = (name: string): string => new URL(`../../../scripts/lib/${name}`, import.meta.url).href
const { libraries, withSiblings } = (await import(script('pack.mjs'))) as {
  libraries(): readonly string[]
  withSiblings(name: string): readonly string[]
}
const { runtimeBinary } = (await import(script('node-binaries.mjs'))) as {
  runtimeBinary(runtime: string): Promise<{ readonly path: string; readonly reason?: string }>
}

const folder = mkdtempSync(join(tmpdir(), 'carillon-separate-'))
const projectOf = (name: string): string => join(folder, name.replace('@carillon/', ''))

/** An empty registry for the scope `@carillon`. npm prefetches the names of tarballs too, and ignores the 404. */
const registry = createServer((_, response) => response.writeHead(404).end())

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  module: 'node20',
  target: 'es2023',
  lib: ['es2023', 'esnext.disposable'],
  types: ['node'],
}

beforeAll(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening')
  const { port } = registry.address() as AddressInfo
  for (const name of libraries()) {
    const cwd = projectOf(name)
    mkdirSync(cwd)
    writeFileSync(join(cwd, 'package.json'), '{ "private": true, "type": "module" }')
    writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
    writeFileSync(join(cwd, 'gossip.key'), Buffer.alloc(32, 7).toString('base64'))
    writeFileSync(join(cwd, '.npmrc'), `@carillon:registry=http://127.0.0.1:${port}/\n`)
    const tarballs = packages.filter(one => withSiblings(name).includes(one.name)).map(one => one.tarball)
    await must('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', ...tarballs], cwd)
  }
})
afterAll(() => {
  registry.close()
  rmSync(folder, { recursive: true, force: true })
})

it('a program that uses only groups installs no test API server', () => {
  const installed = readdirSync(join(projectOf('@carillon/group'), 'node_modules/@carillon'))
  expect(installed).toContain('group')
  expect(installed).not.toContain('test-apiserver')
})

/** Two members on the ports in the arguments. Valid as JavaScript and as TypeScript. */
const groupProgram = `
import { join } from '@carillon/group'
const ports = process.argv.slice(2).map(Number)
const peers = ports.map(port => '127.0.0.1:' + port)
const first = await join({ name: 'a', bind: { address: '127.0.0.1', port: ports[0] }, peers, keyFile: 'gossip.key' })
const second = await join({ name: 'b', bind: { address: '127.0.0.1', port: ports[1] }, peers, keyFile: 'gossip.key' })
console.log(second.members.map(({ name }) => name).join())
await first.leave()
await new Promise(resolve => second.lead('mail', async () => resolve(undefined)))
console.log(second.owner('customer-42'))
await second.leave()
`

/** Programs and their output, by package. Any other package is only imported. */
const programs: Readonly<Record<string, readonly [string, string]>> = {
  '@carillon/gossip': [
    `import { Gossip } from '@carillon/gossip'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
const clock = new FakeClock()
const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1')
const gossip = await Gossip.create({ name: 'a', network, clock, bind: { address: '10.0.0.1', port: 7946 } })
console.log([...gossip.alive()].join())`,
    'a\n',
  ],
  '@carillon/speaker': [
    `import { createSpeaker } from '@carillon/speaker'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
const clock = new FakeClock()
const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', '10.0.0.1')
network.setLink({ name: 'eth0' })
const speaker = await createSpeaker({ name: 'a', network, clock, bind: { address: '10.0.0.1' }, key: 'k'.repeat(32) })
speaker.on('acquired', ({ address }) => console.log(address))
speaker.setAddresses([{ address: '10.0.0.100' }])
await clock.advanceAsync(10_000)
console.log(speaker.owner('10.0.0.100'))`,
    '10.0.0.100\na\n',
  ],
  '@carillon/group': [groupProgram, 'a,b\nb\n'],
}

const twoPorts = async (): Promise<readonly string[]> => [`${await freePort()}`, `${await freePort()}`]

it('gossip, group and speaker are among the libraries', () => {
  expect(libraries()).toEqual(
    expect.arrayContaining(['@carillon/gossip', '@carillon/group', '@carillon/speaker']),
  )
})

/** All that a library may add to a program. The dependencies of the command line are not among them. */
const thirdParty = [
  '@exodus/bytes',
  'argparse',
  'chokidar',
  'eventemitter3',
  'ip-address',
  'js-yaml',
  'readdirp',
  'smart-buffer',
  'socks',
]

describe.each(libraries())('a project with only %s', name => {
  const cwd = projectOf(name)

  it('installs only the listed third-party packages', () => {
    const lock = JSON.parse(readFileSync(join(cwd, 'package-lock.json'), 'utf8')) as { packages: object }
    const others = Object.keys(lock.packages).filter(path => path !== '' && !path.includes('/@carillon/'))
    const unlisted = others.filter(path => !thirdParty.includes(path.replace(/^node_modules\//, '')))
    expect(unlisted).toEqual([])
  })

  it('compiles and runs a program in strict TypeScript', async () => {
    const [text, output] = programs[name] ?? [
      `import * as all from '${name}'\nconsole.log(Object.keys(all).length > 0)`,
      'true\n',
    ]
    writeFileSync(join(cwd, 'program.ts'), text)
    expect(compile(cwd)).toBe('')
    expect(await must(process.execPath, ['program.js', ...(await twoPorts())], cwd)).toBe(output)
  })
})

describe.each([
  ['Bun', []],
  ['Deno', ['run', '--allow-net', '--allow-sys', '--allow-env', '--allow-read']],
])('%s', (runtime, words) => {
  const cwd = projectOf('@carillon/group')
  const env = {
    ...process.env,
    NO_COLOR: '1',
    FORCE_COLOR: undefined,
    DENO_DIR: join(folder, 'deno'),
    DENO_NO_UPDATE_CHECK: '1',
    DO_NOT_TRACK: '1',
    BUN_RUNTIME_TRANSPILER_CACHE_PATH: '0',
  }
  const errorProgram = `
import { CarillonError } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
await systemNetwork().frames(1, 0x806).catch(error => console.log(error instanceof CarillonError, error.code, error.message))`

  it.for([
    ['runs a group, with gossip over UDP and TCP', groupProgram, /^a,b\nb\n$/],
    ['rejects what needs the addon', errorProgram, RegExp(`^true SOCKETS_UNAVAILABLE .*this is ${runtime};`)],
  ] as const)('%s', async ([, text, output], context) => {
    const { path, reason } = await runtimeBinary(runtime)
    context.skip(reason !== undefined, reason)
    writeFileSync(join(cwd, 'other.js'), text)
    expect(await run(path, [...words, 'other.js', ...(await twoPorts())], { cwd, env })).toEqual({
      printed: expect.stringMatching(output),
      code: 0,
      signal: null,
    })
  })
})

it('without a prebuilt addon, the command in the error compiles it from the headers in the tarball', async context => {
  const why = missing('g++')
  context.skip(why !== undefined, why)
  const cwd = projectOf('@carillon/group')
  const sockets = join(cwd, 'node_modules', '@carillon', 'sockets')
  rmSync(join(sockets, 'prebuilds'), { recursive: true })
  // Records the arguments, because Node's own headers would hide missing ones. Optimizing only costs time.
  const compiler = join(cwd, 'compiler')
  writeFileSync(compiler, '#!/bin/sh\necho "$@" >> "$0.log"\nexec g++ "$@" -O0\n', { mode: 0o755 })
  const env = { ...process.env, CXX: compiler, NODE_PATH: undefined }
  const program = `import { systemNetwork } from '@carillon/sockets'
console.log(Array.isArray(await systemNetwork().neighbours()))`
  const failure = await run(process.execPath, ['--input-type=module', '--eval', program], { cwd })
  expect(failure.printed).toContain('SOCKETS_UNAVAILABLE')
  const [, command = 'false'] = /it is not built; run "(node \/[^"]+)"/.exec(failure.printed) ?? []
  const { printed } = await run('sh', ['-c', command], { cwd, env })
  expect(printed).toMatch(/^built /m)
  expect(readFileSync(`${compiler}.log`, 'utf8')).toContain(`-I${join(sockets, 'include')} `)
  expect(await must(process.execPath, ['--input-type=module', '--eval', program], cwd)).toBe('true\n')
})

it.each([
  ['the separate packages', join(project, 'node_modules', '@carillon')],
  ['the package carillon', join(readersProject, 'node_modules', 'carillon', 'lib')],
])('every module of %s has a source map whose sources are shipped', (_, root) => {
  const modules = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(file =>
    /^(bundle\/|[^/]+\/dist\/(?!bundle\/)).*\.(js|d\.ts)$/.test(file),
  )
  expect(modules).toContain('gossip/dist/index.js')
  const resolves = (module: string): boolean => {
    const text = readFileSync(module, 'utf8')
    // An entry point that only re-exports its bundle has no code of its own.
    if (/^export \* from '[./]+bundle\/[^']+'\n$/.test(text)) return true
    const [, name = 'none'] = /^\/\/# sourceMappingURL=(.*)$/m.exec(text) ?? []
    const map = join(dirname(module), name)
    if (!existsSync(map)) return false
    const { sources } = JSON.parse(readFileSync(map, 'utf8')) as { readonly sources: readonly string[] }
    return sources.every(source => existsSync(join(dirname(map), source)))
  }
  expect(modules.filter(file => !resolves(join(root, file)))).toEqual([])
})
