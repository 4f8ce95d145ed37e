// change-cost.mjs CHECKOUT NODES SIZE SHAPE: prints the main thread's CPU time per node for each kind of change, as JSON.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { listOf, startCluster } from '../../test/support/memory/listing-cluster.mjs'

const [checkout, shape] = [process.argv[2], process.argv[5]]
const [nodes, size] = [Number(process.argv[3]), Number(process.argv[4])]
const load = path => import(pathToFileURL(join(checkout, 'packages', path)).href)
const library = { ...(await load('speaker/dist/index.js')), ...(await load('core/dist/testing/index.js')) }
const { clock, speakers } = await startCluster(library, nodes)
const cpuMs = () => Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1'), 10) / 1e6

async function costOf(change, running = nodes) {
  const before = cpuMs()
  change()
  await clock.run(500)
  return (cpuMs() - before) / running
}

let revision = 0
function set(length) {
  const list = listOf(length, shape)
  revision++
  return costOf(() => speakers.map(speaker => speaker.setAddresses(list, { revision })))
}

const heapMb = () => {
  globalThis.gc()
  return process.memoryUsage().heapUsed / 1e6
}

const emptyMb = heapMb()
const first = [await set(size)]
await clock.run(3000)
const heap = [(heapMb() - emptyMb) / nodes]
const added = []
for (let run = 1; run <= 7; run++) added.push(await set(size + (shape === 'dual' ? 2 : 1) * run))
const lost = [await costOf(() => void speakers.at(-1).close(), nodes - 1)]
console.log(JSON.stringify({ first, heap, added, lost }))
process.exit(0)
