// count-calls.mjs NODES SIZE SHAPE: prints the function calls of the built packages, per node, for one added address.
import { Session } from 'node:inspector/promises'
import { listOf, startCluster } from './listing-cluster.mjs'

const [nodes, size, shape] = [Number(process.argv[2]), Number(process.argv[3]), process.argv[4]]
const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true })

const { createSpeaker } = await import('@carillon/speaker')
const { clock, speakers } = await startCluster(
  { createSpeaker, ...(await import('@carillon/core/testing')) },
  nodes,
)
let revision = 0

/**
 * The nodes get the list 30 ms apart, so each sees the new hash of every peer.
 *
 * @param {number} length
 */
async function callsFor(length) {
  await session.post('Profiler.takePreciseCoverage')
  revision++
  for (const speaker of speakers) {
    speaker.setAddresses(listOf(length, shape), { revision })
    await clock.run(30)
  }
  await clock.run(1500 - 30 * nodes)
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return result
    .filter(({ url }) => /packages\/(?!gossip)/.test(url) && !url.includes('/testing/'))
    .flatMap(({ functions }) => functions)
    .reduce((sum, { ranges }) => sum + ranges[0].count, 0)
}

await callsFor(size)
await clock.run(2500)
const unchanged = await callsFor(size)
process.stdout.write(`${((await callsFor(size + 1)) - unchanged) / nodes}`)
process.exit(0)
