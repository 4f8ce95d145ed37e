import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms } from '../../../support/peers/anycast/anycast-lab.ts'
import { carillonRun, library } from '../../../support/peers/anycast/carillon-speakers.ts'
import { addressOf, hosts, site } from '../../../support/peers/anycast/site.ts'

/** Long enough for gossip to declare a peer down, and for a health check to recover. */
const observationMs = 8000

const servedByOthers = { lost: 0, reset: 0, broken: 0, servers: ['b', 'c'] }

const blockGossip = (lab: AnycastLab): Promise<unknown> =>
  Promise.all([
    lab.dropInbound('a', 'th dport 7946'),
    ...['b', 'c'].map(host => lab.dropInbound(host, `ip saddr ${addressOf('a')} th dport 7946`)),
  ])

describeLab('a host attracts only the traffic that it can serve', anycastPrograms, () => {
  it.each([
    { name: 'carillon run', speaker: carillonRun(), router: 'frr' },
    { name: 'the library', speaker: library(), router: 'bird' },
  ] as const)(
    'a host with a dead backend gets no traffic when $name loses gossip, or starts without it',
    async ({ speaker, router }) => {
      await using lab = await AnycastLab.build('isolated', { router })
      await lab.startSpeakers(speaker)
      await lab.killBackend('a')
      await lab.waitForNextHops(['b', 'c'])

      const traffic = await lab.trafficDuring(async () => {
        await blockGossip(lab)
        await pause(observationMs)
        await lab.stop('a')
        await speaker.start(lab, 'a')
        await pause(observationMs)
      })
      expect(traffic).toMatchObject(servedByOthers)
      expect(lab.isRunning('a')).toBe(true)
    },
  )

  it.each([
    { name: 'carillon run', speakerWith: carillonRun, strictHealthCheck: false },
    { name: 'carillon run', speakerWith: carillonRun, strictHealthCheck: true },
    { name: 'the library', speakerWith: library, strictHealthCheck: true },
  ])(
    'a health check of the VIP tests the host itself: $name, strictHealthCheck $strictHealthCheck',
    async ({ speakerWith, strictHealthCheck }) => {
      await using lab = await AnycastLab.build('own-vip', { router: 'bird' })
      await lab.startSpeakers(
        speakerWith({ vip: { healthCheck: `tcp://${site.vip}:80`, strictHealthCheck } }),
      )

      await lab.killBackend('a')
      await lab.waitForNextHops(['b', 'c'])
      expect(await lab.trafficDuring(() => pause(observationMs))).toMatchObject(servedByOthers)

      await lab.startBackend('a')
      await lab.waitForNextHops(hosts)
    },
  )

  it.each([
    { name: 'carillon run', speakerWith: carillonRun, router: 'frr' },
    { name: 'carillon run', speakerWith: carillonRun, router: 'bird' },
    { name: 'the library', speakerWith: library, router: 'frr' },
  ] as const)(
    'a host announces only after it has imported its default route: $name behind $router',
    async ({ speakerWith, router }) => {
      await using lab = await AnycastLab.build('import', { router, announcesDefaultRoute: true })
      const speaker = speakerWith({ bgp: { importRoutes: { prefixes: ['0.0.0.0/0'] } } })
      await lab.startSpeakers(speaker, ['b', 'c'])

      const traffic = await lab.trafficDuring(async () => {
        await speaker.start(lab, 'a')
        await lab.waitForNextHops(hosts)
        await pause(2000)
      })
      expect(traffic).toMatchObject({ lost: 0, servers: hosts })
    },
  )
})
