import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/core/testing'
import { type MemoryLoopback, platformOf } from '@carillon/runtime/unstable'
import { assert, it } from 'vitest'
import { platformContract } from '../../support/platform-contract.ts'
import { Client } from '../../support/simulator/site/client.ts'

it.each(Object.entries(platformContract))('on a simulated machine, %s', async (_, check) => {
  const time = new FakeClock()
  const address = '10.0.0.1'
  const network = new MemoryNetwork({ clock: time, random: seededRandom(1) })
  const machine = network.machine('a', address)
  machine.connect('eth0', 'lan', address, '198.51.100.1/24', '2001:db8:1::1/64')
  const neighbour = network.machine('b')
  neighbour.connect('eth0', 'lan', '198.51.100.2/24', '2001:db8:1::2/64')
  const client = new Client(neighbour, time, () => 'a')
  const { options, mainThread } = machine.spawn()
  const platform = platformOf(options.network)
  assert(platform)
  await check({
    ...options,
    ...platform,
    address,
    interfaceVips: (platform.loopback as MemoryLoopback).interfaceVips,
    accepts: vip => machine.accepts(vip),
    async isResolved(vip) {
      await time.run(200)
      client.watch(vip)
      client.resolve()
      await time.run(50)
      return client.claimants(vip).length > 0
    },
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
