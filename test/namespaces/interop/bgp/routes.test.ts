import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { beforeDefaultTimers, waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const both = ['ipv4', 'ipv6'] as const
const plain = { asPath: [ourAs], communities: [], largeCommunities: [] }

describeLab('route announcements', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  // Four sessions with each router: IPv4, IPv6, and both families over each of them.
  beforeAll(async () => {
    lab = await RouterLab.build('routes', ['we', ...routerKinds])
    await lab.alias('we', 101)
    for (const kind of routerKinds) {
      const session = (address: string, family: 4 | 6) => ({
        address,
        remoteAs: ourAs,
        localAddress: lab.address(kind, family),
      })
      const neighbors = [
        session('10.80.0.101', 4),
        session('fd80::101', 6),
        { ...session(lab.address('we'), 4), families: both },
        { ...session(lab.address('we', 6), 6), families: both },
      ]
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    speaker = await lab.speaker('we')
    const common = { myAsn: ourAs, peerAsn: routerAs, connectTimeMs: 1000 }
    await speaker.peers(
      ...routerKinds.flatMap(kind => {
        const four = { ...common, peerAddress: lab.address(kind) }
        const six = { ...common, peerAddress: lab.address(kind, 6) }
        return [
          { ...four, name: `${kind} 4`, sourceAddress: '10.80.0.101' },
          { ...six, name: `${kind} 6`, sourceAddress: 'fd80::101' },
          { ...four, name: `${kind} 4 both`, sourceAddress: lab.address('we'), dualStackAddressFamily: true },
          {
            ...six,
            name: `${kind} 6 both`,
            sourceAddress: lab.address('we', 6),
            dualStackAddressFamily: true,
          },
        ]
      }),
    )
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('to %s', kind => {
    const router = (): Router => routers.get(kind) as Router

    it('announces IPv4 and IPv6 routes over IPv4 and IPv6 sessions', async () => {
      const routes = [{ prefix: '192.0.2.1/32' }, { prefix: '192.0.2.128/25' }, { prefix: '2001:db8::1/128' }]
      for (const session of ['4', '6', '4 both', '6 both'])
        await speaker.routes(`${kind} ${session}`, ...routes)
      await waitForRoutes(router(), '10.80.0.101', {
        '192.0.2.1/32': { ...plain, nextHop: '10.80.0.101' },
        '192.0.2.128/25': { ...plain, nextHop: '10.80.0.101' },
      })
      await waitForRoutes(router(), 'fd80::101', { '2001:db8::1/128': { ...plain, nextHop: 'fd80::101' } })
      await waitForRoutes(router(), lab.address('we'), {
        '192.0.2.1/32': { ...plain, nextHop: lab.address('we') },
        '192.0.2.128/25': { ...plain, nextHop: lab.address('we') },
        '2001:db8::1/128': { ...plain, nextHop: lab.address('we', 6) },
      })
      await waitForRoutes(router(), lab.address('we', 6), {
        '192.0.2.1/32': plain,
        '192.0.2.128/25': plain,
        '2001:db8::1/128': { ...plain, nextHop: lab.address('we', 6) },
      })
      // Routes of a family that the session does not carry are not counted as announced.
      expect((await speaker.session(`${kind} 4`)).routes).toMatchObject({
        desired: 3,
        announced: 2,
        pending: 0,
      })
    })

    it('announces communities, large communities and prefixes of different lengths', async () => {
      const communities = [
        '65535:65281',
        '65010:1',
        '65010:20',
        'large:65010:1:2',
        'large:4200000000:0:4294967295',
      ]
      await speaker.routes(
        `${kind} 4`,
        { prefix: '192.0.2.1/32', communities },
        { prefix: '198.51.100.0/24', communities: ['65010:7'] },
        { prefix: '10.0.0.0/8', communities: ['large:65010:9:9'] },
      )
      await waitForRoutes(router(), '10.80.0.101', {
        '192.0.2.1/32': {
          communities: ['65010:1', '65010:20', '65535:65281'],
          largeCommunities: ['65010:1:2', '4200000000:0:4294967295'],
        },
        '198.51.100.0/24': { communities: ['65010:7'], largeCommunities: [] },
        '10.0.0.0/8': { communities: [], largeCommunities: ['65010:9:9'] },
      })
    })

    it('sends UPDATEs only for changed and withdrawn routes', async () => {
      const name = `${kind} 4`
      await speaker.routes(
        name,
        { prefix: '192.0.2.1/32' },
        { prefix: '192.0.2.2/32' },
        { prefix: '192.0.2.3/32' },
      )
      await waitForRoutes(router(), '10.80.0.101', {
        '192.0.2.1/32': plain,
        '192.0.2.2/32': plain,
        '192.0.2.3/32': plain,
      })
      const before = (await speaker.session(name)).counters.updatesSent
      await speaker.routes(
        name,
        { prefix: '192.0.2.1/32' },
        { prefix: '192.0.2.2/32', communities: ['65010:5'] },
      )
      await waitForRoutes(router(), '10.80.0.101', {
        '192.0.2.1/32': plain,
        '192.0.2.2/32': { communities: ['65010:5'] },
      })
      // One change and one withdrawal. Setting the same routes again sends no UPDATE.
      await speaker.routes(
        name,
        { prefix: '192.0.2.1/32' },
        { prefix: '192.0.2.2/32', communities: ['65010:5'] },
      )
      expect((await speaker.session(name)).counters.updatesSent).toBe(before + 2)
    })

    it('advertises its AS, router ID and capabilities in the OPEN', async () => {
      const sessions = await router().sessions()
      const { capabilities, remoteAs, remoteRouterId } =
        sessions.find(({ neighbor }) => neighbor === lab.address('we')) ?? {}
      expect(remoteAs).toBe(ourAs)
      expect(remoteRouterId).toMatch(/^10\.80\.0\.1(01)?$/)
      expect(capabilities).toEqual(
        expect.arrayContaining(['fourOctetAs', 'multiprotocol ipv4', 'multiprotocol ipv6', 'routeRefresh']),
      )
      // Graceful restart is off by default, because routers would retain the routes of a failed speaker.
      expect(capabilities).not.toContain('gracefulRestart')
    })

    // GoBGP keeps all routes that it received, and never asks for a refresh.
    if (kind === 'gobgp') return

    it('sends all routes again on a ROUTE-REFRESH request', async () => {
      const name = `${kind} 4 both`
      const { counters } = await speaker.session(name)
      await router().refresh(lab.address('we'))
      // One request for each family, answered with two prefixes that fit one UPDATE, and with one.
      await speaker.until(
        name,
        'has requested and received a refresh',
        ({ counters: now }) =>
          now.refreshesReceived === counters.refreshesReceived + 2 &&
          now.updatesSent >= counters.updatesSent + 2,
      )
      await waitForRoutes(router(), lab.address('we'), {
        '192.0.2.1/32': plain,
        '192.0.2.128/25': plain,
        '2001:db8::1/128': plain,
      })
      expect((await speaker.session(name)).state).toBe('Established')
    })
  })

  it('withdraws all routes with a NOTIFICATION that states the reason when the speaker stops', async () => {
    await speaker.stop()
    for (const kind of routerKinds) {
      const router = routers.get(kind) as Router
      for (const neighbor of ['10.80.0.101', 'fd80::101', lab.address('we'), lab.address('we', 6)])
        await waitForRoutes(router, neighbor, {}, beforeDefaultTimers)
      // ExaBGP fails to parse any NOTIFICATION, and reports only its message type, 3.
      const words = kind === 'exabgp' ? /message of type "3"/ : /Carillon stops on this node/
      const lastErrors = async (): Promise<readonly string[]> =>
        (await router.sessions()).map(({ lastError }) => lastError)
      await eventually(
        `${kind} to receive the shutdown reason`,
        lastErrors,
        errors => errors.every(error => words.test(error)),
        beforeDefaultTimers,
      )
    }
  })
})
