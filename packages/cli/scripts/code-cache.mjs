// Writes V8 code caches next to the bundles, for the running version of Node, and prints their paths. It
// warms the caches up by starting two speakers on an in-memory network.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ManifestSource, manifestsOnDisk, systemClock } from '../../core/dist/index.js'
import { codeCacheOf, loadBundle, writeCodeCaches } from '../dist/bundle.js'

/**
 * The exports of the program's bundle; bundle.mjs lists them.
 *
 * @typedef {Pick<import('../dist/bundle.js').ProgramBundle, 'program'> & {
 *   loadParts(): Promise<
 *     typeof import('../dist/compose.js') &
 *       typeof import('../../speaker/dist/unstable.js') &
 *       typeof import('../dist/http/metrics.js') &
 *       typeof import('../dist/log/log.js')
 *   >
 * }} Bundle
 */

const manifests = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: first }
spec:
  addresses:
  - 192.0.2.0/28   # for documentation
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: all }
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: { metallb.io/loadBalancerIPs: 192.0.2.1 }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`

const caches = ['program', 'thread'].map(codeCacheOf)
// bundle.mjs deletes outdated caches.
if (!caches.every(existsSync)) {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-build-'))
  try {
    writeFileSync(join(folder, 'cluster.yaml'), manifests)
    const scripts = new Map()
    const thread = new URL('./rehearsal/thread.mjs', import.meta.url)
    await rehearse(/** @type {Bundle} */ (loadBundle('program', { thread, scripts })), folder)
    writeCodeCaches(scripts)
    await threadHasWritten()
  } finally {
    rmSync(folder, { recursive: true })
  }
}
console.log(caches.join('\n'))
// The speakers would keep the process alive.
process.exit()

/**
 * @param {Bundle} bundle
 * @param {string} folder
 */
async function rehearse({ program, loadParts }, folder) {
  const terminal = { print() {}, warn: console.error, colour: false }
  const code = await program(['plan', '--standalone', '--manifests', folder, '--json'], terminal)
  if (code !== 0) throw new Error('the plan has problems')
  const { openNode, withAnnouncers, makeLogger, prometheusMetrics } = await loadParts()
  const common = { log: await makeLogger('error', 'json'), metrics: prometheusMetrics(), version: '0' }
  /** @type {Awaited<ReturnType<typeof openNode>>['speaker'][]} */
  const speakers = []
  for (const number of [1, 2]) {
    const node = `host-${number}`
    const network = (await import(`./rehearsal/network.mjs?${number}`)).systemNetwork()
    const bind = { address: `198.51.100.${number}`, port: 7946 }
    const join = number === 1 ? [] : ['198.51.100.1']
    const gossip = { bind, join, profile: /** @type {const} */ ('fast') }
    const source = new ManifestSource({ files: manifestsOnDisk([folder]), clock: systemClock })
    const { speaker, start } = await openNode({
      ...withAnnouncers({}),
      ...common,
      node,
      network,
      source,
      standalone: true,
      gossip,
    })
    await start()
    speakers.push(speaker)
  }
  const isAnnounced = () =>
    speakers.some(speaker =>
      speaker.status().announcers.some(({ status }) => status.some(({ state }) => state === 'announced')),
    )
  for (let i = 0; i < 100 && !isAnnounced(); i++) await new Promise(resolve => setTimeout(resolve, 50))
  if (!isAnnounced()) throw new Error('nothing is announced')
}

function threadHasWritten() {
  const channel = new BroadcastChannel('rehearsal')
  return new Promise(resolve => {
    channel.onmessage = resolve
    channel.postMessage('over')
  })
}
