// A package upgrade replaces or removes the files of a running process, which restarts only later.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { asYaml } from './carillon.ts'
import { pool, service } from './manifests.ts'

const packages = fileURLToPath(new URL('../../../packages', import.meta.url))
const objects = [pool('a', ['192.0.2.0/30']), service('web')]
const withinMs = 60_000

/** Copies the packages as they are installed: without sources and `.tsbuildinfo` files. */
function install(to: string): void {
  for (const name of readdirSync(packages)) {
    cpSync(join(packages, name), join(to, name), {
      recursive: true,
      filter: path => !/\/(src|node_modules|\.tsbuildinfo)$|\.(map|d\.ts)$/.test(path),
    })
    symlinkSync(join(packages, name, 'node_modules'), join(to, name, 'node_modules'))
  }
}

function remove(installed: string): void {
  rmSync(installed, { recursive: true })
}

/** Installs a version whose bundles and dashboard the running process could not use. */
function replace(installed: string): void {
  remove(installed)
  install(installed)
  for (const folder of ['cli/dist/bundle', 'web/dist/bundle'].map(path => join(installed, path)))
    for (const file of readdirSync(folder)) writeFileSync(join(folder, file), 'another version')
}

/** Listens as a BGP router, and records the type of the first message of each connection. */
async function startRouter(): Promise<{ port: number; messageTypes: readonly (number | undefined)[] }> {
  const messageTypes: (number | undefined)[] = []
  const server = createServer(socket => {
    socket.on('error', () => {})
    socket.once('data', (bytes: Buffer) => messageTypes.push(bytes[18]))
  })
  onTestFinished(() => void server.close())

  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return { port, messageTypes }
}

it.each([
  ['replaced', replace],
  ['removed', remove],
])(
  'a process whose files were %s starts BGP and serves its dashboard',
  { timeout: 120_000 },
  async (_, upgrade) => {
    const folder = mkdtempSync(join(tmpdir(), 'carillon-upgrade-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const installed = join(folder, 'packages')
    const manifests = join(folder, 'manifests.yaml')
    install(installed)
    writeFileSync(manifests, asYaml(objects))

    const http = `127.0.0.1:${await freePort()}`
    const flags = [
      '--manifests',
      manifests,
      '--accept',
      'none',
      '--http',
      http,
      '--gossip-bind',
      `127.0.0.1:${await freePort()}`,
    ]
    const speaker = spawn(process.execPath, [join(installed, 'cli/bin/carillon.js'), 'run', ...flags], {
      env: { ...process.env, STATE_DIRECTORY: folder },
    })
    onTestFinished(() => void speaker.kill('SIGKILL'))
    let log = ''
    speaker.stderr.on('data', chunk => {
      log += chunk
    })
    await eventually(
      'the start',
      () => log,
      text => text.includes('speaker running'),
      { withinMs },
    )

    upgrade(installed)

    const router = await startRouter()
    const peer = {
      apiVersion: 'metallb.io/v1beta2',
      kind: 'BGPPeer',
      metadata: { name: 'router', namespace: 'metallb-system' },
      spec: {
        myASN: 64512,
        peerASN: 64513,
        peerAddress: '127.0.0.1',
        peerPort: router.port,
        routerID: '192.0.2.9',
      },
    }
    writeFileSync(manifests, asYaml([...objects, peer]))
    const open = 1
    await eventually(
      'a BGP OPEN',
      () => router.messageTypes,
      types => types.includes(open),
      { withinMs },
    )

    const page = await fetch(`http://${http}/page.js`)
    expect(await page.text()).toBe(readFileSync(join(packages, 'web/dist/bundle/page.js'), 'utf8'))
  },
)
