import { formatMac, noMetrics, silentLogger } from '@carillon/runtime'
import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { Layer2Announcer } from '../announcer.ts'
import { parseOptions } from '../options.ts'
import { arpProtocol, ndpProtocol } from '../protocols.ts'

describe.each([
  { protocol: arpProtocol, prefix: '10.0.0.' },
  { protocol: ndpProtocol, prefix: 'fd00::' },
])('an isolated node with $protocol.name', ({ protocol, prefix }) => {
  const desired = [{ address: `${prefix}100`, services: [], options: {} }]

  /** A connected owner, an isolated node that is elected too, and a gateway. */
  async function setUp(runQueueDelayMs = 0) {
    const clock = new FakeClock()
    const network = new MemoryNetwork({ clock, random: seededRandom(1) })
    const gateway = network.machine('gateway').connect('eth0', 'lan', `${prefix}9`)
    const start = async (node: string, id: number) => {
      const machine = network.machine(node, `${prefix}${id}`)
      machine.host.setNeighbours([
        { link: 1, address: `${prefix}9`, mac: formatMac(gateway.mac), state: 'stale' },
      ])
      const context = {
        node,
        clock,
        network: machine.host,
        log: silentLogger,
        metrics: noMetrics,
        random: () => 0,
      }
      const announcer = new Layer2Announcer(
        protocol,
        parseOptions({ rounds: 1 }),
        context,
        undefined,
        () => runQueueDelayMs,
      )
      await announcer.start()
      return { machine, announcer }
    }
    const [owner, { machine, announcer }] = [await start('owner', 1), await start('isolated', 2)]
    const events: string[] = []
    announcer.events.on('announcement:changed', ({ vip }) => events.push(`${vip?.name} ${vip?.cause}`))
    announcer.events.on('address:acquired', () => events.push('acquired'))
    const run = (ms: number) => clock.run(ms).then(() => events.splice(0))
    owner.announcer.announce(desired)
    await run(1000)
    announcer.askFirst(true)
    announcer.announce(desired)
    expect(await run(10)).toEqual(['probing elected', 'deferring claimed'])
    return { network, owner, machine, run }
  }

  it.each([
    [0, 1300],
    [100, 4300],
    [5000, 11_300],
  ])('with a run-queue delay of %i ms, takes over %i ms after the last reply', async (delayMs, ms) => {
    const { owner, run } = await setUp(delayMs)
    owner.machine.crash()
    expect(await run(ms - 20)).toEqual([])
    expect(await run(20)).toEqual(['active verified', 'acquired'])
  })

  it('does not count as verified while it cannot send, and defers once it can', async () => {
    const { network, run } = await setUp()
    const end = network.impair({ cut: true }, ({ from }) => from === 'isolated')
    expect(await run(5000)).not.toContain('acquired')
    end()
    expect((await run(600)).at(-1)).toBe('deferring claimed')
  })

  it('verifies the VIP again after an outage of its link', async () => {
    const { owner, machine, run } = await setUp()
    owner.machine.crash()
    await run(2000)
    const end = machine.isolate()
    expect(await run(1100)).toEqual(['unconfirmed linkChanged'])
    end()
    expect(await run(600)).toEqual(['active verified', 'acquired'])
  })
})
