import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { AnycastLab, anycastPrograms } from '../../../support/peers/anycast/anycast-lab.ts'
import { carillonRun, library } from '../../../support/peers/anycast/carillon-speakers.ts'
import { hosts, site } from '../../../support/peers/anycast/site.ts'

/** Longer than the 8 s for which a layer 2 VIP outlasts its speaker. */
const absenceMs = 12_000

const unharmed = { lost: 0, reset: 0, broken: 0, servers: hosts }

function waitForExpiry(lab: AnycastLab, vips: readonly string[], withinMs: number): Promise<unknown> {
  const remaining = async (): Promise<readonly string[]> => {
    await pause(200)
    return (await lab.localAddresses('a')).filter(address => vips.includes(address))
  }
  return eventually('the VIPs to expire', remaining, ({ length }) => length === 0, { withinMs })
}

describeLab('a host accepts a routed VIP while a router has its route', anycastPrograms, () => {
  it.each([
    { name: 'carillon run', speakerWith: carillonRun, router: 'frr' },
    { name: 'the library', speakerWith: library, router: 'bird' },
  ] as const)(
    'serves until the hold time ends while $name is paused, and then expires the VIP',
    async ({ speakerWith, router }) => {
      await using lab = await AnycastLab.build('paused', { router })
      await lab.startSpeakers(speakerWith({ peer: { holdTimeSeconds: 21 } }))

      lab.signal('a', 'SIGSTOP')
      expect(await lab.trafficDuring(() => pause(absenceMs))).toMatchObject(unharmed)
      expect(await lab.trafficDuring(() => lab.waitForNextHops(['b', 'c']))).toMatchObject({ lost: 0 })
      await waitForExpiry(lab, [site.vip], 15_000)
    },
  )

  // The restart time is always 120 s.
  it('serves until the restart time ends after SIGKILL, and then expires the VIP', {
    timeout: 240_000,
  }, async () => {
    await using lab = await AnycastLab.build('killed', { router: 'frr' })
    await lab.startSpeakers(carillonRun({ peer: { gracefulRestart: true, holdTimeSeconds: 3 } }))

    const afterKill = await lab.trafficDuring(async () => {
      await lab.stop('a', 'SIGKILL')
      await pause(110_000)
    })
    expect(afterKill).toMatchObject(unharmed)
    expect(await lab.trafficDuring(() => lab.waitForNextHops(['b', 'c']))).toMatchObject({ lost: 0 })
    await waitForExpiry(lab, [site.vip], 15_000)
  })

  it('keeps only the routed VIPs after SIGKILL, also those beyond the 128 addresses of lo', async () => {
    const numbers = Array.from({ length: 140 }, (_, i) => 100 + i)
    const routed = [site.vip, ...numbers.map(number => `192.0.2.${number}`)]
    const layer2Only = numbers.map(number => `10.82.0.${number}`)
    const addresses = [
      ...routed.map(address => ({ address })),
      ...layer2Only.map(address => ({ address, bgp: false })),
    ]
    await using lab = await AnycastLab.build('many', { router: 'bird' })
    const singleHost = { addresses, peers: ['127.0.0.1'] }
    await lab.startSpeakers(carillonRun({ peer: { gracefulRestart: true }, top: singleHost }), ['a'])
    await expect
      .poll(() => lab.localAddresses('a'), { timeout: 60_000 })
      .toEqual(expect.arrayContaining([...routed, ...layer2Only]))

    await lab.stop('a', 'SIGKILL')
    await Promise.all([pause(absenceMs), waitForExpiry(lab, layer2Only, absenceMs)])
    const connectToEach =
      'for vip; do timeout 5 bash --norc -c ": </dev/tcp/$vip/80" || { echo $vip; break; }; done'
    expect(await lab.run('client', 'sh', '-c', connectToEach, 'sh', ...routed)).toBe('')
  })

  it.each(['frr', 'bird'] as const)(
    'loses no connection behind %s when a stall exceeds stallTimeoutMs, with BFD',
    async router => {
      await using lab = await AnycastLab.build('stall', { router, bfd: true })
      await lab.startSpeakers(library({ peer: { bfd: true }, top: { stallTimeoutMs: 500 } }))

      const traffic = await lab.trafficDuring(async () => {
        lab.signal('a', 'SIGUSR2')
        await lab.waitForNextHops(['b', 'c'])
        await eventually('the main thread to resume', () => lab.log('a').includes('resumed') || undefined)
        await lab.waitForNextHops(hosts)
      })
      expect(traffic).toMatchObject({ lost: 0 })
    },
  )
})
