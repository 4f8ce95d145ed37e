// `speed.mjs ROUNDS HOST...` measures connections per second from 16 concurrent clients, echoed UDP packets per
// second, and megabytes per second of a single download. The hosts take turns, so that load on the machine
// affects all of them equally. Prints the value of every round, by measurement and host.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { request } from 'node:http'
import { setTimeout as pause } from 'node:timers/promises'

const rounds = Number(process.argv[2])
const hosts = process.argv.slice(3)

/**
 * @param {string} host
 * @param {string} path
 * @returns {Promise<number>}
 */
const fetchSize = (host, path) =>
  new Promise(resolve => {
    const pending = request({ host, path, agent: false, timeout: 2000 }, response => {
      let size = 0
      response.on('data', data => {
        size += data.length
      })
      response.on('close', () => resolve(size))
    })
    pending.on('timeout', () => pending.destroy())
    pending.on('error', () => resolve(0)).end()
  })

/** @param {string} host */
async function connections(host) {
  const from = performance.now()
  let answers = 0
  const go = async () => {
    while (performance.now() < from + 700) if ((await fetchSize(host, '/')) > 0) answers++
  }
  await Promise.all(Array.from({ length: 16 }, go))
  return (1000 * answers) / (performance.now() - from)
}

/** @param {string} host */
async function download(host) {
  const from = performance.now()
  const size = await fetchSize(host, '/large')
  return size / 1000 / (performance.now() - from)
}

/**
 * Keeps one 64-byte datagram in flight on each of 64 new flows. So many flows spread evenly over the Pods.
 *
 * @param {string} host
 */
async function packets(host) {
  const payload = Buffer.alloc(64)
  const sockets = Array.from({ length: 64 }, () => createSocket('udp4'))
  for (const socket of sockets) socket.connect(7000, host)
  await Promise.all(sockets.map(socket => once(socket, 'connect')))
  let echoes = 0
  const from = performance.now()
  for (const socket of sockets) {
    socket.on('message', () => {
      echoes++
      socket.send(payload)
    })
    socket.send(payload)
  }
  await pause(700)
  for (const socket of sockets) socket.close()
  return (1000 * echoes) / (performance.now() - from)
}

/**
 * Measures the hosts in alternating order, after one round that warms up the client and the servers.
 *
 * @param {number} times
 * @param {(host: string) => Promise<number>} measure
 */
async function inTurns(times, measure) {
  /** @type {number[][]} */
  const all = hosts.map(() => [])
  for (let i = 0; i <= times; i++)
    for (const at of i % 2 === 0 ? hosts.keys() : [...hosts.keys()].reverse())
      all[at].push(await measure(hosts[at]))
  return all.map(values => values.slice(1))
}

const results = {
  connections: await inTurns(rounds, connections),
  packets: await inTurns(rounds, packets),
  megabytes: await inTurns(4 * rounds, download),
}
process.stdout.write(JSON.stringify(results))
