import { type HostRoute, noMetrics } from '@carillon/runtime'
import { seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { BgpSpeaker } from '../speaker/bgp-speaker.ts'
import { peer, type RouterEnd, restartableOpen, SessionLab } from '../test-support/scripted-router.ts'
import { endOfRib, hardReset, notification } from '../wire/index.ts'
import type { AsSegment, Attributes, Message, UpdateMessage } from '../wire/message.ts'
import { prefixFilter } from './prefix-filter.ts'

const path = (...as: readonly number[]): readonly AsSegment[] => [{ type: 'sequence', as }]

const update = (prefix: string, attributes: Attributes = {}): UpdateMessage => {
  const [address = '', length] = prefix.split('/')
  return {
    type: 'update',
    withdrawn: [],
    attributes: {
      origin: 'igp',
      asPath: path(65002),
      nextHop: Uint8Array.of(10, 0, 0, 254),
      ...attributes,
    },
    announced: [{ address: Uint8Array.from(address.split('.').map(Number)), length: Number(length) }],
  }
}

const withdrawal = (prefix: string): UpdateMessage => ({
  type: 'update',
  withdrawn: update(prefix).announced,
  attributes: {},
  announced: [],
})

async function withRouters(...prefixes: readonly string[]): Promise<{
  readonly lab: SessionLab
  readonly ends: readonly RouterEnd[]
  readonly routes: () => readonly string[] | undefined
}> {
  const lab = new SessionLab({ importRoutes: { prefixes, table: 100 } })
  const ends = [await lab.friendly('10.0.0.254'), await lab.friendly('10.0.0.253')]
  await lab.start({}, { name: 'other', peerAddress: '10.0.0.253' })
  const text = ({ prefix, nextHops }: HostRoute): string =>
    `${prefix} via ${nextHops.map(({ address }) => address).join(', ')}`
  return { lab, ends: ends.flat(), routes: () => lab.host.routes(100)?.map(text) }
}

const other = { nextHop: Uint8Array.of(10, 0, 0, 253) }

describe('imported routes', () => {
  it('are installed if they match the filter, and removed when the speaker closes', async () => {
    const { lab, ends, routes } = await withRouters('0.0.0.0/0')
    ends[0]?.send(update('0.0.0.0/0'), update('10.1.0.0/16'))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.254'])
    await lab.close()
    expect(routes()).toBeUndefined()
  })

  it('are removed when withdrawn or when their session ends', async () => {
    const { lab, ends, routes } = await withRouters('10.0.0.0/8+')
    ends[0]?.send(update('10.1.0.0/16'), update('10.2.0.0/16'))
    await lab.settle(100)
    expect(routes()).toHaveLength(2)
    ends[0]?.send(withdrawal('10.1.0.0/16'))
    await lab.settle(100)
    expect(routes()).toEqual(['10.2.0.0/16 via 10.0.0.254'])
    ends[0]?.stream.destroy()
    await lab.settle(100)
    expect(routes()).toEqual([])
    await lab.close()
  })

  it('use the best paths, with ECMP among equal paths', async () => {
    const { lab, ends, routes } = await withRouters('0.0.0.0/0')
    ends[0]?.send(update('0.0.0.0/0'))
    ends[1]?.send(update('0.0.0.0/0', other))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.253, 10.0.0.254'])
    ends[1]?.send(update('0.0.0.0/0', { ...other, asPath: path(65002, 65003) }))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.254'])
    await lab.close()
  })

  it('are not compared by the MED of routers in different ASes', async () => {
    const { lab, ends, routes } = await withRouters('0.0.0.0/0')
    ends[0]?.send(update('0.0.0.0/0', { med: 50, asPath: path(65002, 65010) }))
    ends[1]?.send(update('0.0.0.0/0', { ...other, med: 10, asPath: path(65003, 65010) }))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.253, 10.0.0.254'])
    ends[1]?.send(update('0.0.0.0/0', { ...other, med: 10, asPath: path(65002, 65010) }))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.253'])
    await lab.close()
  })

  it('are ignored if they contain our AS or have no on-link next hop', async () => {
    const { lab, ends, routes } = await withRouters('10.0.0.0/8+')
    ends[0]?.send(
      update('10.1.0.0/16', { asPath: path(65002, 65001) }),
      update('10.2.0.0/16', { nextHop: Uint8Array.of(172, 16, 0, 1) }),
      update('10.3.0.0/16', { nextHop: Uint8Array.of(10, 0, 0, 1) }),
      update('10.4.0.0/16'),
    )
    await lab.settle(100)
    expect(routes()).toEqual(['10.4.0.0/16 via 10.0.0.254'])
    await lab.close()
  })

  it('are dropped by default', async () => {
    const lab = new SessionLab()
    const [end] = await lab.friendly('10.0.0.254').then(async ends => {
      await lab.start({})
      return ends
    })
    end?.send(update('0.0.0.0/0'))
    await lab.settle(60_000)
    expect(lab.host.routes(7946)).toBeUndefined()
    expect(lab.speaker.session('tor')?.counters.prefixesReceived).toBe(1)
    await lab.close()
  })
})

describe('with graceful restart, imported routes', () => {
  const tor = '10.0.0.254'
  const all = ['10.1.0.0/16', '10.2.0.0/16']

  const said = (...prefixes: readonly string[]): readonly UpdateMessage[] => [
    ...prefixes.map(prefix => update(prefix)),
    endOfRib('ipv4'),
  ]

  class RestartLab extends SessionLab {
    ends: RouterEnd[] = []

    constructor() {
      super({ importRoutes: { prefixes: ['10.0.0.0/8+'], table: 100 } })
    }

    get routes(): readonly string[] | undefined {
      return this.host.routes(100)?.map(({ prefix }) => prefix)
    }

    killRouter(): void {
      for (const { stream } of this.ends) stream.destroy()
      this.network.remove(tor)
    }

    /** Starts the router, again if it was there. */
    async startRouter(message = restartableOpen()): Promise<void> {
      this.killRouter()
      this.ends = await this.friendly(tor, message)
    }

    async say(...messages: readonly Message[]): Promise<void> {
      this.ends.at(-1)?.send(...messages)
      await this.settle(100)
    }

    /** A speaker that has routes of the router. */
    async begin(message = restartableOpen()): Promise<void> {
      await this.startRouter(message)
      await this.start({ gracefulRestart: true, holdTimeMs: 0 })
      await this.say(...said(...all))
      expect(this.routes).toEqual(all)
    }

    /** The next process on this host. */
    async next(): Promise<BgpSpeaker> {
      const { clock, host: network, log } = this
      const importRoutes = { prefixes: ['10.0.0.0/8+'], table: 100 }
      const next = new BgpSpeaker({
        clock,
        network,
        log,
        random: seededRandom(3),
        metrics: noMetrics,
        importRoutes,
      })
      next.setPeers([peer({ gracefulRestart: true })])
      await next.start()
      await this.settle()
      return next
    }
  }

  it('are retained while the peer restarts, until its End-of-RIB', async () => {
    const lab = new RestartLab()
    await lab.begin()
    await lab.startRouter()
    await lab.settle(5000)
    expect([lab.state(), lab.routes]).toEqual(['Established', all])
    await lab.say(update('10.2.0.0/16'))
    expect(lab.routes).toEqual(all)
    await lab.say(endOfRib('ipv4'))
    expect(lab.routes).toEqual(['10.2.0.0/16'])
    await lab.close()
  })

  it('are removed when the restart time of the peer expires', async () => {
    const lab = new RestartLab()
    await lab.begin()
    lab.killRouter()
    await lab.settle(59_000)
    expect(lab.routes).toEqual(all)
    await lab.settle(2000)
    expect(lab.routes).toEqual([])
    await lab.close()
  })

  it('are removed if the restarted peer never sends End-of-RIB', async () => {
    const lab = new RestartLab()
    await lab.begin()
    await lab.startRouter()
    await lab.settle(300_000)
    expect(lab.routes).toEqual(all)
    await lab.settle(100_000)
    expect(lab.routes).toEqual([])
    await lab.close()
  })

  it('are removed at a second restart if they are still stale', async () => {
    const lab = new RestartLab()
    await lab.begin()
    await lab.startRouter()
    await lab.settle(5000)
    await lab.say(update('10.2.0.0/16'))
    await lab.startRouter()
    await lab.settle(100)
    expect(lab.routes).toEqual(['10.2.0.0/16'])
    await lab.close()
  })

  it('are removed if the restarted peer did not preserve its forwarding state', async () => {
    const lab = new RestartLab()
    const forgetful = restartableOpen({ families: [{ afi: 1, safi: 1, forwarding: false }] })
    await lab.begin(forgetful)
    lab.killRouter()
    await lab.settle(1000)
    expect(lab.routes).toEqual(all)
    await lab.startRouter(forgetful)
    await lab.settle(5000)
    expect([lab.state(), lab.routes]).toEqual(['Established', []])
    await lab.close()
  })

  it.each([
    ['go with', false, notification('cease', 'administrativeReset'), []],
    ['outlast, where both sides offer that,', true, notification('cease', 'administrativeReset'), all],
    ['go with the Hard Reset in', true, hardReset(notification('cease', 'administrativeReset')), []],
  ])('%s a NOTIFICATION', async (_, offered, message, left) => {
    const lab = new RestartLab()
    await lab.begin(restartableOpen({ notification: offered }))
    await lab.say(message)
    expect(lab.routes).toEqual(left)
    await lab.close()
  })

  // FRR sets the Restart State bit for two minutes after it starts.
  it.each([
    ['', false],
    [', even if the router says that it restarts, too', true],
  ])(
    'are retained for the next speaker, which removes routes that are not announced again%s',
    async (_, restarting) => {
      const lab = new RestartLab()
      await lab.begin(restartableOpen({ restarting }))
      await lab.close()
      expect(lab.routes).toEqual(all)
      const next = await lab.next()
      await lab.say(update('10.2.0.0/16'))
      expect(lab.routes).toEqual(all)
      await lab.say(endOfRib('ipv4'))
      expect(lab.routes).toEqual(['10.2.0.0/16'])
      void next.close()
      await lab.settle(1000)
    },
  )

  it('are retained for the next speaker if the router is only a graceful restart helper', async () => {
    const lab = new RestartLab()
    await lab.begin(restartableOpen({ restartTime: 0, families: [] }))
    await lab.close()
    expect(lab.routes).toEqual(all)
  })

  it('are retained across a configuration change if the router is only a graceful restart helper', async () => {
    const lab = new RestartLab()
    await lab.begin(restartableOpen({ restartTime: 0, families: [] }))
    lab.speaker.setPeers([peer({ gracefulRestart: true, holdTimeMs: 30_000 })])
    await lab.settle(1000)
    expect([lab.state(), lab.ends.length, lab.routes]).toEqual(['Established', 2, all])
    await lab.say(...said('10.2.0.0/16'))
    expect(lab.routes).toEqual(['10.2.0.0/16'])
    await lab.close()
  })

  it('are retained for the next speaker while they are still stale', async () => {
    const lab = new RestartLab()
    await lab.begin()
    await lab.startRouter()
    await lab.settle(5000)
    await lab.close()
    expect(lab.routes).toEqual(all)
  })

  it('are removed if the next speaker cannot reach the router', async () => {
    const lab = new RestartLab()
    await lab.begin()
    await lab.close()
    lab.killRouter()
    const next = await lab.next()
    await lab.settle(9000)
    expect(lab.routes).toEqual(all)
    await lab.settle(2000)
    expect(lab.routes).toEqual([])
    void next.close()
    await lab.settle(1000)
  })

  it('are removed when the host shuts down or the peer is removed', async () => {
    const lab = new RestartLab()
    await lab.begin()
    lab.speaker.setPeers([])
    await lab.settle(1000)
    expect(lab.routes).toEqual([])
    await lab.close()

    const stopping = new RestartLab()
    await stopping.begin()
    stopping.speaker.prepareShutdown({ hostStops: true })
    await stopping.close()
    expect(stopping.routes).toBeUndefined()
  })
})

it('rejects an invalid import prefix with an example', () => {
  for (const text of ['10.0.0.0', '10.0.0.1/8', '10.0.0.0/33', 'all', '10.0.0.0/8-24'])
    expect(() => prefixFilter([text])).toThrow(/expected a prefix such as 0\.0\.0\.0\/0/)
})

describe('with imported routes', () => {
  const announced = '+192.168.1.1/32'

  async function announcing(...prefixes: readonly string[]) {
    const routers = await withRouters(...prefixes)
    routers.lab.speaker.setRoutes('tor', [{ prefix: '192.168.1.1/32' }])
    await routers.lab.settle(100)
    return { ...routers, hasRoute: () => routers.ends[0]?.received().includes(announced) }
  }

  it('a session announces once any peer has sent a route', async () => {
    const { lab, ends, hasRoute } = await announcing('0.0.0.0/0')
    expect(hasRoute()).toBe(false)
    ends[1]?.send(update('0.0.0.0/0', other))
    await lab.settle(100)
    expect(hasRoute()).toBe(true)
    await lab.close()
  })

  it('a session announces after End-of-RIB without a route', async () => {
    const { lab, ends, hasRoute } = await announcing('0.0.0.0/0')
    ends[0]?.send(endOfRib('ipv4'))
    await lab.settle(100)
    expect(hasRoute()).toBe(true)
    await lab.close()
  })

  it('a session waits for at most four seconds, and not for a family that it does not carry', async () => {
    const { lab, hasRoute } = await announcing('0.0.0.0/0')
    await lab.settle(3000)
    expect(hasRoute()).toBe(false)
    await lab.settle(1000)
    expect(hasRoute()).toBe(true)
    await lab.close()

    const ipv6 = await announcing('::/0')
    expect(ipv6.hasRoute()).toBe(true)
    await ipv6.lab.close()
  })

  it('a router that announces its graceful shutdown is used only if it is the last', async () => {
    const { lab, ends, routes } = await withRouters('0.0.0.0/0')
    ends[0]?.send(update('0.0.0.0/0', { communities: [0xffff_0000] }))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.254'])
    ends[1]?.send(update('0.0.0.0/0', { ...other, asPath: path(65002, 65003) }))
    await lab.settle(100)
    expect(routes()).toEqual(['0.0.0.0/0 via 10.0.0.253'])
    await lab.close()
  })
})
