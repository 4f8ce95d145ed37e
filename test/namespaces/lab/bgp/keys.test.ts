import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import type { OurSpeaker } from '../../../support/peers/our-speaker.ts'
import { waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerKinds, routerPrograms } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const routerAs = 65_020
const key = 'ours-and-theirs'
const otherKey = 'somebody-elses'

/** The key on each side. Each case uses its own source address. */
const sides = {
  same: { number: 101, ours: key, theirs: key },
  same6: { number: 102, ours: key, theirs: key },
  different: { number: 103, ours: otherKey, theirs: key },
  onlyOurs: { number: 104, ours: key, theirs: undefined },
  onlyTheirs: { number: 105, ours: undefined, theirs: key },
  dialled: { number: 106, ours: key, theirs: key },
} as const

type Side = keyof typeof sides
const names = Object.keys(sides) as readonly Side[]
const addressOf = (side: Side): string =>
  side === 'same6' ? `fd80::${sides[side].number}` : `10.80.0.${sides[side].number}`

describeLab('TCP-MD5 authentication', routerPrograms, () => {
  let lab: RouterLab
  let speaker: OurSpeaker
  const routers = new Map<string, Router>()

  const peer = (kind: RouterKind, side: Side, password: string | undefined = sides[side].ours) => ({
    name: `${kind} ${side}`,
    myAsn: ourAs,
    peerAsn: routerAs,
    peerAddress: lab.address(kind, side === 'same6' ? 6 : 4),
    sourceAddress: addressOf(side),
    connectTimeMs: 1000,
    passive: side === 'dialled',
    ...(password !== undefined && { password }),
  })
  const peers = (correction?: { readonly kind: RouterKind }) =>
    routerKinds.flatMap(kind =>
      names.map(side =>
        kind === correction?.kind && side === 'different' ? peer(kind, side, key) : peer(kind, side),
      ),
    )

  beforeAll(async () => {
    lab = await RouterLab.build('keys', ['we', ...routerKinds])
    for (const side of names) await lab.alias('we', sides[side].number)
    // Start the speaker before routers dial it: GoBGP retries only after 30 s, and ExaBGP needs a clean first
    // attempt.
    speaker = await lab.speaker('we')
    await speaker.peers(...routerKinds.map(kind => peer(kind, 'dialled')))
    for (const kind of routerKinds) {
      const neighbors = names.map(side => ({
        address: addressOf(side),
        remoteAs: ourAs,
        localAddress: lab.address(kind, side === 'same6' ? 6 : 4),
        passive: side !== 'dialled',
        ...(sides[side].theirs !== undefined && { password: sides[side].theirs }),
      }))
      routers.set(kind, await lab.start(kind, kind, { as: routerAs, routerId: lab.address(kind), neighbors }))
    }
    await speaker.peers(...peers())
    for (const kind of routerKinds)
      for (const side of names)
        await speaker.routes(`${kind} ${side}`, { prefix: '192.0.2.1/32' }, { prefix: '2001:db8::1/128' })
  })

  afterAll(() => lab[Symbol.asyncDispose]())

  describe.each(routerKinds)('with %s', kind => {
    const router = (): Router => routers.get(kind) as Router

    it('authenticates IPv4 and IPv6 sessions, including inbound connections', async () => {
      await waitForRoutes(router(), addressOf('same'), { '192.0.2.1/32': {} })
      await waitForRoutes(router(), addressOf('same6'), { '2001:db8::1/128': {} })
      await waitForRoutes(router(), addressOf('dialled'), { '192.0.2.1/32': {} })
    })

    it('establishes no session if the keys differ or only one side has a key', async () => {
      for (const side of ['different', 'onlyOurs', 'onlyTheirs'] as const) {
        const { lastError } = await speaker.until(
          `${kind} ${side}`,
          'cannot connect',
          status => status.lastError !== undefined,
        )
        expect([side, lastError?.code]).toEqual([side, 'PEER_UNREACHABLE'])
        await waitForRoutes(router(), addressOf(side), {})
      }
    })

    it('applies a corrected key without resetting other sessions', async () => {
      const before = await speaker.session(`${kind} same`)
      await speaker.peers(...peers({ kind }))
      await speaker.established(`${kind} different`)
      await waitForRoutes(router(), addressOf('different'), { '192.0.2.1/32': {} })
      const after = await speaker.session(`${kind} same`)
      expect([after.since, after.counters.opensSent]).toEqual([before.since, before.counters.opensSent])
    })
  })

  it('exposes no key in the log, the status or the process list', async () => {
    const { stdout } = await lab.net.exec('we', 'ps', ['-eo', 'args'])
    const visible = [speaker.log, JSON.stringify(await speaker.sessions()), stdout].join('\n')
    for (const secret of [key, otherKey]) expect(visible).not.toContain(secret)
    await eventually(
      'a log line about an established session',
      () => speaker.log.includes('established') || undefined,
    )
  })
})
