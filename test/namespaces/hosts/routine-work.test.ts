import { readFile } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

/** A server that runs on one node, and its VIP. */
interface Backend {
  readonly address: string
  readonly port: number
  readonly node: string
}

interface Files {
  readonly backends: string
  /** The speakers append "ADDRESS NODE" for each acquisition. */
  readonly acquisitions: string
}

const nodes = ['node-a', 'node-b', 'node-c']
const poll = { timeout: 60_000, interval: 500 }
/** Outlasts the two results after which a check changes its state, and the handover that follows. */
const settleMs = 5000

const random = seededRandom(3)
const moving: Backend = { address: '10.77.0.100', port: 9100, node: 'node-a' }
const others: readonly Backend[] = Array.from({ length: 99 }, (_, i) => ({
  address: `10.77.0.${101 + i}`,
  port: 9101 + i,
  node: nodes[Math.floor(random() * nodes.length)] as string,
}))
const backends = [moving, ...others]

const linesOf = (text: string): string[] => text.split('\n').filter(Boolean)

function program(name: string, ...args: readonly string[]): readonly string[] {
  return [
    process.execPath,
    fileURLToPath(new URL(`../../support/programs/${name}.mjs`, import.meta.url)),
    ...args,
  ]
}

async function startLibrary(lab: SpeakerLab, files: Files): Promise<void> {
  const peers = nodes.map(node => lab.address(node))
  for (const node of nodes)
    lab.launch(
      node,
      program('backend-speaker', node, files.backends, files.acquisitions, lab.keyFile, ...peers),
    )
}

async function startDaemons(lab: SpeakerLab, files: Files): Promise<void> {
  const config = {
    peers: nodes.map(node => lab.address(node)),
    keyFile: lab.keyFile,
    onMove: `/usr/bin/test -n "$CARILLON_AGAIN" || echo $CARILLON_ADDRESS $CARILLON_TO >> ${files.acquisitions}`,
    addresses: backends.map(({ address, port }) => ({ address, healthCheck: `tcp://127.0.0.1:${port}` })),
  }
  const file = await lab.file('carillon.conf', JSON.stringify(config))
  for (const node of nodes)
    lab.launch(node, [process.execPath, bin, 'run', '--node', node, '--config', file, ...lab.gossipFlags])
}

/** The VIPs that their backend's node does not accept, or that another node accepts. */
async function misplaced(lab: SpeakerLab, expected: readonly Backend[]): Promise<readonly string[]> {
  const found: string[] = []
  for (const name of nodes) {
    const routes = await lab.net.ipIn(name, 'route', 'show', 'table', 'local')
    for (const { address, node } of expected) {
      const isAccepted = routes.includes(`local ${address} `)
      if (isAccepted !== (node === name)) found.push(`${address} on ${name}`)
    }
  }
  return found
}

describeLab('three hosts with 100 separately checked VIPs', [], () => {
  it.each([
    ['the library', startLibrary],
    ['carillon run', startDaemons],
  ])(
    'move only the VIP whose backend moves, and fail no request to another VIP, with %s',
    { timeout: 180_000 },
    async (_, startSpeakers) => {
      await using lab = await SpeakerLab.build('routine', { nodes, manifests: '' })
      const files: Files = {
        backends: await lab.file('backends.json', JSON.stringify(backends)),
        acquisitions: await lab.file('acquisitions.log', ''),
      }
      for (const node of nodes) {
        const servers = lab.launch(node, program('backends', node, files.backends), {
          name: `backends-${node}`,
        })
        await expect.poll(() => servers.log, poll).toContain('ready')
      }

      await startSpeakers(lab, files)
      await expect.poll(() => misplaced(lab, backends), poll).toEqual([])
      await pause(settleMs)

      await lab.file('acquisitions.log', '')
      const client = lab.launch(
        'client',
        program('backend-client', await lab.file('others.json', JSON.stringify(others))),
      )
      const failures = (): string[] => linesOf(client.log).filter(line => line !== 'ok')
      await expect.poll(() => linesOf(client.log).length, poll).toBeGreaterThan(others.length)
      expect(failures(), 'before the backend moves').toEqual([])

      const moved: Backend = { ...moving, node: 'node-b' }
      await lab.file('backends.json', JSON.stringify([moved, ...others]))
      for (const node of nodes) lab.signal(`backends-${node}`, 'SIGHUP')
      await expect.poll(() => misplaced(lab, [moved]), poll).toEqual([])
      await pause(settleMs)

      expect(await lab.stop('client')).toBe(0)
      expect.soft(failures()).toEqual([])
      expect(linesOf(await readFile(files.acquisitions, 'utf8'))).toEqual([`${moved.address} ${moved.node}`])
    },
  )
})
