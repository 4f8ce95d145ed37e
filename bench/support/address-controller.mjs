// A controller with many addresses: `address-controller.mjs NAME OPTIONS`. Each line of its input is a number of addresses, `idle`, `pool` or `check`.
// It answers each with a line of JSON.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { AddressPool } from '@carillon/core'
import { createSpeaker } from '@carillon/speaker'

const cpuMs = () => Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[0]) / 1e6
const entries = length =>
  Array.from({ length }, (_, i) => ({ key: `key-${i}`, address: `10.78.${i >> 8}.${i & 255}` }))

const speaker = await createSpeaker({
  name: process.argv[2],
  key: 'k'.repeat(32),
  ...JSON.parse(process.argv[3]),
})
const announced = new Set()
let acquired = 0
let revision = 0
speaker.on('acquired', ({ again }) => again || acquired++)
speaker.on('stateChanged', ({ key, state }) => announced[state === 'announced' ? 'add' : 'delete'](key))

/** The CPU time includes the work that follows the announcement, such as the update of the standby list. */
async function setAddresses(length) {
  const list = entries(length)
  const before = { cpuMs: cpuMs(), at: performance.now() }
  speaker.setAddresses(list, { revision: ++revision })
  const callMs = cpuMs() - before.cpuMs
  while (announced.size < length && performance.now() - before.at < 120_000) await pause(20)
  const ms = performance.now() - before.at
  await pause(1500)
  return { ms, callMs, cpuMs: cpuMs() - before.cpuMs, acquired }
}

async function idle() {
  const before = cpuMs()
  await pause(1500)
  return { cpuMs: cpuMs() - before }
}

function pool() {
  const requests = entries(10_000).map(({ key }) => ({ name: key }))
  const before = cpuMs()
  new AddressPool(['10.78.0.0/16']).assign(requests)
  return { cpuMs: cpuMs() - before }
}

async function check() {
  let requests = 0
  const server = createServer((_, response) => response.end(String(++requests))).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const healthCheck = `http://127.0.0.1:${server.address().port}/`
  speaker.setAddresses(
    entries(10_000).map(entry => ({ ...entry, healthCheck })),
    { revision: ++revision },
  )
  await pause(2500)
  requests = 0
  await pause(5000)
  return { rate: requests / 5 }
}

for await (const line of createInterface(process.stdin))
  process.stdout.write(
    `${JSON.stringify(await ({ idle, pool, check }[line] ?? setAddresses)(Number(line)))}\n`,
  )
process.exit()
