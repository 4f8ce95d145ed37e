import { expect, it } from 'vitest'
import { rackLossDowntimes } from '../../support/simulator/rack-loss.ts'

// Downtimes vary by a heartbeat interval, so fewer runs would decide the ratio by chance.
const meanMs = async (size: number) => (await rackLossDowntimes(size, 100)).reduce((a, b) => a + b) / 100

it('a pair fails over nearly as fast as three nodes', async () => {
  const threeMs = await meanMs(3)
  expect(threeMs).toBeLessThan(150)
  expect(await meanMs(2)).toBeLessThanOrEqual(1.3 * threeMs)
})

it('all VIPs are served within 400 ms when 8 of 32 nodes fail together', async () => {
  expect(Math.max(...(await rackLossDowntimes(32, 6)))).toBeLessThanOrEqual(400)
})
