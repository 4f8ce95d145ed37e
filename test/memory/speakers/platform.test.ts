import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/core/testing'
import { platformOf } from '@carillon/runtime/unstable'
import { assert, it } from 'vitest'
import { platformContract } from '../../support/platform-contract.ts'

it.each(Object.entries(platformContract))('on a simulated machine, %s', async (_, check) => {
  const time = new FakeClock()
  const address = '10.0.0.1'
  const { options, mainThread } = new MemoryNetwork({ clock: time, random: seededRandom(1) })
    .machine('a', address)
    .spawn()
  const platform = platformOf(options.network)
  assert(platform)
  await check({
    ...options,
    ...platform,
    address,
    sleep: ms => time.run(ms),
    async blockUntil(condition) {
      const resume = mainThread.pause()
      for (; !condition(); await time.run(100)) assert(time.now() < 20_000)
      resume()
    },
    async compete() {
      mainThread.starve(20)
      const work = (): unknown => options.clock.after(1, work)
      work()
      await time.run(1000)
    },
  })
})
