import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { compile, compilerOptions } from '../../support/compile.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { joinedPackages, readersProject, run } from './support/packed.ts'
import { type Snippet, snippetsOf, standalone } from './support/snippets.ts'

const root = fileURLToPath(new URL('../../../', import.meta.url))
const where = join(readersProject, 'pages')

/** Files that the examples refer to. They are written next to each program. */
const files = {
  'gossip.key': `${Buffer.alloc(32, 7).toString('base64')}\n`,
  'manifests/cluster.yaml': `
{ apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: { name: first }, spec: { addresses: [192.168.1.240/28], autoAssign: true } }
---
{ apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: { name: all } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer, ports: [{ port: 80 }] } }
`,
}

/** A module that starts an in-process API server with Carillon's CRDs, for examples that call `connect()`. */
const cluster = `
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { KubeApiServer } from 'carillon/test-apiserver'
const server = await KubeApiServer.start()
const crds = ${JSON.stringify(join(root, 'deploy', 'crds'))}
for (const name of readdirSync(crds).filter(one => one.endsWith('.yaml')))
  await server.store.apply(readFileSync(\`\${crds}/\${name}\`, 'utf8'))
await server.store.apply('{ apiVersion: v1, kind: Namespace, metadata: { name: metallb-system } }')
writeFileSync('kubeconfig', server.kubeconfig())
process.env.KUBECONFIG = 'kubeconfig'
`

/** A module that starts a healthy server, for examples whose health check fetches `healthUrl`. */
const backend = `
import { createServer } from 'node:http'
createServer((_request, response) => response.end()).listen(8080, '127.0.0.1').unref()
`
const healthUrl = 'http://127.0.0.1:8080/healthz'

/** Sends SIGTERM one second after the last line of an example that does not exit by itself. */
const end = `setTimeout(() => process.kill(process.pid, 'SIGTERM'), 1000).unref()`

/** Runs a program in its own network namespace, where no other host responds. */
const alone = `
ip link set lo up
ip link add eth0 type veth peer name veth0
ip link set veth0 up
ip address add 10.0.0.1/24 dev eth0
ip link set eth0 up
ip route add default via 10.0.0.254
exec "$@"`

interface Block extends Snippet {
  /** Name of the example's working directory. */
  readonly folder: string
}

interface Page {
  readonly title: string
  readonly blocks: readonly Block[]
}

function page(title: string, short: string, markdown: string): Page {
  const blocks = snippetsOf(markdown).map((snippet, at) => ({ ...snippet, folder: `${short}-${at + 1}` }))
  return { title, blocks }
}

/** The self-contained examples of a single package's README, with the imports of the all-in-one package. */
function forOnePackage({ title, blocks }: Page): Page {
  const renamed = (text: string): string =>
    text
      .replaceAll("'@carillon/runtime/testing'", "'carillon/testing'")
      .replaceAll("'@carillon/", "'carillon/")
  const runnable = blocks.filter(({ runs }) => runs)
  return { title, blocks: runnable.map(block => ({ ...block, text: renamed(block.text) })) }
}

const read = (...path: readonly string[]): string => readFileSync(join(root, ...path), 'utf8')
const examples = readdirSync(join(root, 'examples'))

/** Returns a package's source files that contain `@example`, with comment markers stripped, as Markdown. */
function comments(short: string): string {
  const source = join('packages', short, 'src')
  return readdirSync(join(root, source), { recursive: true, encoding: 'utf8' })
    .filter(name => /(?<!\.test)\.ts$/.test(name))
    .sort()
    .map(name => read(source, name))
    .filter(text => text.includes('@example'))
    .map(text => text.replaceAll(/^ *\* ?/gm, ''))
    .join('')
}

const guidePaths = [
  ...readdirSync(join(root, 'docs/library')).map(name => `docs/library/${name}`),
  'docs/hosts/leased-vip.md',
]

/** The prefix keeps the folders of a guide apart from those of a package with the same name. */
const guides: readonly Page[] = guidePaths.map(path =>
  page(path, `guide-${basename(path, '.md')}`, read(path)),
)

const pages: readonly Page[] = [
  page('README.md', 'carillon', read('README.md')),
  ...guides,
  ...joinedPackages.map(({ name, short, readme }) => {
    const whole = page(`the README of ${name}`, short, readme)
    // standalone.test.ts runs the other examples.
    return standalone.includes(short) ? forOnePackage(whole) : whole
  }),
  ...examples.map(name =>
    page(`the README of the example ${name}`, name, read('examples', name, 'README.md')),
  ),
  ...joinedPackages.map(({ name, short }) =>
    page(`the types of ${name}`, `types-of-${short}`, comments(short)),
  ),
]
const blocks = pages.flatMap(one => one.blocks)
const programs = blocks.filter(({ language }) => language === 'ts')

function write({ folder, language, runs, text }: Block): void {
  const at = join(where, folder)
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(at, name)), { recursive: true })
    writeFileSync(join(at, name), content)
  }
  const example = join(root, 'examples', folder.replace(/-\d+$/, ''))
  if (existsSync(example))
    for (const name of readdirSync(example).filter(one => one.endsWith('.ts')))
      cpSync(join(example, name), join(at, name))
  const more = [
    /\bconnect\(\)/.test(text) ? `import '../cluster.js'` : '',
    text.includes(healthUrl) ? `import '../backend.js'` : '',
    runs ? '' : end,
  ]
  // `export {}` makes even an example without imports a module.
  if (language === 'ts') writeFileSync(join(at, 'program.ts'), [text, ...more, 'export {}', ''].join('\n'))
  else writeFileSync(join(at, 'program.sh'), `set -e\n${text}`)
}

let compileErrors: readonly string[] = []
beforeAll(() => {
  rmSync(where, { recursive: true, force: true })
  mkdirSync(where)
  writeFileSync(join(where, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  writeFileSync(join(where, 'cluster.ts'), cluster)
  writeFileSync(join(where, 'backend.ts'), backend)
  for (const block of blocks) write(block)
  compileErrors = compile(where)
    .split('\n')
    // This dependency of @kubernetes/client-node lacks the types of `ws`.
    .filter(line => line.includes('error') && !line.includes('/isomorphic-ws/'))
})

describe.each(joinedPackages)('the README of $name', ({ name, short, readme }) => {
  it('starts with the package name and a one-paragraph description', () => {
    expect(readme).toMatch(new RegExp(`^# ${name}\n\n[A-Z][^#]*?[.!]\n`))
  })

  it('contains a runnable example', () => {
    expect(page(name, short, readme).blocks.some(block => block.runs)).toBe(true)
  })
})

it.each(guides)('$title contains a TypeScript example', ({ blocks }) => {
  expect(blocks.map(({ language }) => language)).toContain('ts')
})

it('every example compiles with only the carillon package installed', () => {
  expect(compileErrors).toEqual([])
  expect(programs.length).toBeGreaterThan(40)
})

describeLab('documentation examples in an empty directory', ['unshare'], () => {
  const PATH = `${join(readersProject, 'node_modules', '.bin')}${delimiter}${process.env.PATH ?? ''}`
  const start = ({ folder, language }: Block): ReturnType<typeof run> => {
    const words = language === 'ts' ? [process.execPath, 'program.js'] : ['sh', 'program.sh']
    return run('unshare', ['--net', 'sh', '-ec', alone, 'sh', ...words], {
      cwd: join(where, folder),
      env: { ...process.env, PATH },
    })
  }

  it.concurrent.each(blocks.filter(({ runs }) => runs))(
    '$folder prints its documented output',
    async block => {
      const { printed, code } = await start(block)
      expect(printed.replaceAll(/ +$/gm, '')).toBe(block.output)
      expect(code).toBe(0)
    },
  )

  it.concurrent.each(programs.filter(({ runs }) => !runs))(
    '$folder starts and runs without errors or warnings',
    async block => {
      const { printed, code, signal } = await start(block)
      expect(signal ?? code, printed).toBeOneOf([0, 'SIGTERM'])
      expect(printed).not.toMatch(/error|warn/i)
    },
  )

  it("the library guide's group example elects a leader among three workers, and fails over when the leader is killed", async () => {
    const all = `ip link set lo up
for port in 7951 7952 7953; do node workers.js $port & echo "worker-$port has $!"; done
wait`
    const example = programs.find(({ text }) => text.includes('sends a mail'))
    const cwd = join(where, example?.folder ?? '')
    // The example is plain JavaScript and runs until it is killed.
    writeFileSync(join(cwd, 'workers.js'), example?.text ?? '')
    const shell = spawn('unshare', ['--net', 'sh', '-ec', all], { cwd, env: { ...process.env, PATH } })
    const pids = new Map<string, number>()
    let killed: string | undefined
    let next: string | undefined
    for await (const line of createInterface(shell.stdout)) {
      const [, worker = '', pid] = /^(worker-\d+) (?:has (\d+)|sends a mail)$/.exec(line) ?? []
      if (pid !== undefined) pids.set(worker, Number(pid))
      else if (killed === undefined) {
        killed = worker
        process.kill(pids.get(worker) ?? 0, 'SIGKILL')
      } else if (next === undefined && worker !== killed) {
        next = worker
        for (const [other, pid] of pids) if (other !== killed) process.kill(pid, 'SIGKILL')
      }
    }
    expect([...pids.keys()]).toContain(next)
  })
})
