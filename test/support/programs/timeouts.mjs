// node timeouts.mjs <port> <folder>: sends one request with each client of Carillon to a port on loopback,
// and prints their results as JSON. It closes nothing, and exits with code 1 if a socket or timer is left.
import assert from 'node:assert'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger, systemClock } from '@carillon/core'
import { checksOf } from '@carillon/host/unstable'
import { connect, KubernetesSource, resourceTypes } from '@carillon/kubernetes'
import { connectIpam } from '@carillon/kubernetes/unstable'

const [port, folder] = process.argv.slice(2)
const target = `127.0.0.1:${port}`
const timeoutMs = 500

/** Above the 10 s of an IPAM request. Below the 25 s of the API client's last connection attempt. */
const exitMs = 20_000

let files = 0

/** @param {string} file @param {unknown} content */
function writeJson(file, content) {
  const path = join(folder, `${++files}-${file}`)
  writeFileSync(path, JSON.stringify(content))
  return path
}

/** @param {object} settings further fields of the kubeconfig's cluster */
async function apiClient(settings = {}) {
  const kubeconfig = writeJson('kubeconfig', {
    clusters: [{ name: 'lab', cluster: { server: `https://${target}`, ...settings } }],
    users: [{ name: 'lab', user: { token: 'token' } }],
    contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'lab' } }],
    'current-context': 'lab',
  })
  return (await connect({ kubeconfig })).client
}

/** @param {object} settings */
const list = async settings => (await apiClient(settings)).list(resourceTypes.nodes, { timeoutMs })

/** @param {'http' | 'netbox' | 'phpipam'} kind */
function ipam(kind) {
  return connectIpam({ kind, url: `https://${target}`, folder, clock: systemClock }).list('lab', [
    '192.0.2.0/24',
  ])
}

/** @param {string} text the value of `--check` */
function check(text) {
  const [{ ask }] = checksOf(text, { selector: {}, refuse: assert.fail })
  return ask(timeoutMs)
}

/** @type {Record<string, () => Promise<unknown>>} */
const clients = {
  list: () => list({}),
  'list through an HTTP proxy': () => list({ 'proxy-url': `http://${target}` }),
  'list through an HTTPS proxy': () => list({ 'proxy-url': `https://${target}` }),
  'list through a SOCKS5 proxy': () => list({ 'proxy-url': `socks5://${target}` }),
  patch: async () => (await apiClient()).patch(resourceTypes.nodes, { name: 'a' }, {}, { timeoutMs }),
  async watch() {
    const options = { resourceVersion: '1', timeoutSeconds: 60, opened() {}, events() {}, timeoutMs }
    return (await apiClient()).watch(resourceTypes.nodes, options)
  },
  async 'probe of Pod failover'() {
    const options = {
      namespace: 'metallb-system',
      clock: systemClock,
      random: Math.random,
      log: silentLogger,
    }
    const source = new KubernetesSource({ ...options, client: await apiClient() })
    return `answers: ${await source.answers()}`
  },
  'HTTP IPAM': () => ipam('http'),
  NetBox: () => ipam('netbox'),
  phpIPAM: () => ipam('phpipam'),
  'HTTP check': () => check(`http://${target}/`),
  'HTTPS check': () => check(`https://${target}/`),
  'TCP check': () => check(`tcp://${target}`),
  'gRPC check': () => check(writeJson('probe.json', { grpc: { host: '127.0.0.1', port: Number(port) } })),
}

setTimeout(() => {
  process.stderr.write(`still active: ${process.getActiveResourcesInfo()}`)
  process.exit(1)
}, exitMs).unref()

writeFileSync(join(folder, 'token'), 'token')
const results = Object.entries(clients).map(async ([name, send]) => [name, await send().catch(String)])
process.stdout.write(JSON.stringify(Object.fromEntries(await Promise.all(results))))
