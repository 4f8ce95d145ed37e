import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const prefixes = ['192.0.2.1/32', '2001:db8::1/128']

describeLab('unnumbered BGP', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  let router: Router
  let linkLocal: string

  const start = async (): Promise<void> => {
    speaker = await lab.speaker('we')
    await speaker.peers({
      name: 'frr',
      myAsn: ourAs,
      dynamicAsn: 'external',
      interface: 'eth0',
      connectTimeMs: 1000,
      holdTimeMs: 3000,
    })
    await speaker.routes('frr', ...prefixes.map(prefix => ({ prefix })))
  }

  beforeAll(async () => {
    lab = await RouterLab.build('unnumbered', ['we', 'frr'])
    // Leave only link-local addresses.
    for (const host of ['we', 'frr'])
      await lab.net.ipIn(host, 'addr', 'flush', 'dev', 'eth0', 'scope', 'global')
    const text = await lab.net.ipIn('we', '-6', 'addr', 'show', 'dev', 'eth0', 'scope', 'link')
    linkLocal = /fe80[^/]+/.exec(text)?.[0] ?? ''
    const neighbors = [{ interface: 'eth0', remoteAs: 'external' as const }]
    router = await lab.start('frr', 'frr', {
      as: routerAs,
      routerId: '192.0.2.254',
      neighbors,
      install: true,
    })
    await start()
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  it('discovers the router and announces IPv4 and IPv6 routes with a link-local next hop', async () => {
    const { address, negotiated } = await speaker.established('frr')
    expect(address).toMatch(/^fe80:/)
    expect(negotiated).toMatchObject({ peerAs: routerAs, extendedNextHop: true, families: ['ipv4', 'ipv6'] })
    const [first = '', second = ''] = prefixes
    await waitForRoutes(router, 'eth0', {
      [first]: { nextHop: linkLocal, asPath: [ourAs] },
      [second]: { asPath: [ourAs] },
    })
  })

  it('the router installs kernel routes via the link-local address of the speaker', async () => {
    const route = await eventually('the kernel route on the router', async () => {
      const text = await lab.net.ipIn('frr', '-j', 'route', 'show', '192.0.2.1')
      return (
        JSON.parse(text) as readonly { readonly via?: { readonly host: string }; readonly dev: string }[]
      )[0]
    })
    expect(route).toMatchObject({ via: { family: 'inet6', host: linkLocal }, dev: 'eth0' })
    const six = await lab.net.ipIn('frr', '-j', '-6', 'route', 'show', '2001:db8::1')
    expect(JSON.parse(six)).toMatchObject([{ gateway: linkLocal, dev: 'eth0' }])
  })

  it('re-establishes the session after either side restarts', async () => {
    await speaker.kill()
    await waitForRoutes(router, 'eth0', {})
    await start()
    await waitForRoutes(router, 'eth0', Object.fromEntries(prefixes.map(prefix => [prefix, {}])))
    await router.kill()
    await speaker.until('frr', 'is lost', ({ state }) => state !== 'Established')
    await router.start()
    await waitForRoutes(router, 'eth0', Object.fromEntries(prefixes.map(prefix => [prefix, {}])))
  })

  it('rediscovers the router after an interface flap', async () => {
    await lab.net.ipIn('we', 'link', 'set', 'eth0', 'down')
    await speaker.until('frr', 'is lost', ({ state }) => state !== 'Established')
    await lab.net.ipIn('we', 'link', 'set', 'eth0', 'up')
    await speaker.established('frr')
    await waitForRoutes(router, 'eth0', Object.fromEntries(prefixes.map(prefix => [prefix, {}])))
  })
})
