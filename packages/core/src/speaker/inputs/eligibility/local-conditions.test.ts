import type { Announcer, AnnouncerCapability, AnnouncerEvents, Config } from '@carillon/model'
import type { Family } from '@carillon/runtime'
import { settle } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { describe, expect, it } from 'vitest'
import { ad } from '../../../../../model/src/test-support/plan-fixtures.ts'
import type { AnnouncePolicy } from '../rejoin/policy.ts'
import { LocalConditions } from './local-conditions.ts'

class FakeAnnouncer implements Announcer {
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly name: string
  readonly speakers: 'one' | 'each'
  readonly families: readonly Family[]
  can: AnnouncerCapability = {}
  /** Pending calls of `prepare`. */
  readonly preparing: (() => void)[] = []

  constructor(name: string, families: readonly Family[], speakers: 'one' | 'each' = 'one') {
    this.name = name
    this.families = families
    this.speakers = speakers
  }

  become(can: AnnouncerCapability): void {
    this.can = can
    this.events.emit('ability:changed')
  }

  prepare(): Promise<void> {
    return new Promise(resolve => this.preparing.push(resolve))
  }

  async start(): Promise<void> {}
  announce(): void {}
  status(): readonly [] {
    return []
  }
  async [Symbol.asyncDispose](): Promise<void> {}
}

/** An announcer that implements `ability`. */
class ReportingAnnouncer extends FakeAnnouncer {
  ability(): AnnouncerCapability {
    return this.can
  }
}

const poolWith = (...interfaces: readonly string[][]): Config['pools'][number] => ({
  name: 'lan',
  labels: {},
  entries: [],
  ranges: [{ family: 4, first: 1n, last: 2n }],
  autoAssign: true,
  avoidBuggyIPs: false,
  l2Advertisements: interfaces.map(names => ad({ interfaces: names })),
  bgpAdvertisements: [],
})

it('counts layer 2 announcers that run on every node, such as VRRP', () => {
  const standingBy = Object.assign(new FakeAnnouncer('vrrp', [4], 'each'), { advertises: 'layer2' as const })
  const { ability } = setup(standingBy)
  ability.update({ pools: [] }, {})
  expect(Object.keys(ability.own.unable)).toEqual(['ipv6', 'bgp'])
})

const member: AnnouncePolicy = {
  lowestPriority: false,
  isDelayed: false,
  isIsolated: false,
  isSoleSurvivor: false,
  isUnconfirmed: false,
  probesFirst: false,
  isConverged: true,
  ineligibleReason: undefined,
  isPaused: false,
}

function setup(...announcers: readonly FakeAnnouncer[]) {
  const rejoin = { policy: member, hasJoined: true, setCanAnswer: (can: boolean) => answering.push(can) }
  const answering: boolean[] = []
  let changes = 0
  const ability = new LocalConditions({
    links: { bySubnet: new Map(), onLinkUp() {}, onLinkDown() {} },
    runners: announcers.map(announcer => ({ announcer, ability: () => announcer.can })),
    rejoin,
    prepare: () => Promise.all(announcers.map(announcer => announcer.prepare())),
    changed: () => changes++,
  })
  const become = (policy: Partial<AnnouncePolicy>): void => {
    rejoin.policy = { ...member, ...policy }
    ability.update({ pools: [poolWith([])] }, {})
  }
  become({})
  return { ability, become, answering, changes: () => changes }
}

describe('the roles of a node', () => {
  it('are available if any of their announcers works', () => {
    const [arp, spare] = [new FakeAnnouncer('arp', [4]), new FakeAnnouncer('spare', [4])]
    const { ability, changes } = setup(arp, spare, new FakeAnnouncer('bgp', [4, 6], 'each'))
    expect(ability.own.unable).toEqual({ ipv6: 'this speaker has no announcer for the protocol' })
    arp.become({ unable: 'no CAP_NET_RAW' })
    expect(ability.own.unable.ipv4).toBeUndefined()
    expect(changes()).toBe(0)
    spare.become({ unable: 'no interface' })
    expect(ability.own.unable.ipv4).toBe('no CAP_NET_RAW')
    expect(changes()).toBe(1)
  })

  it('ignore a DNS announcer, which answers for no address', () => {
    const [arp, dns] = [new ReportingAnnouncer('arp', [4]), new FakeAnnouncer('dns', [4])]
    const { ability } = setup(arp, dns)
    arp.become({ unable: 'no CAP_NET_RAW' })
    expect(ability.own.unable.ipv4).toBe('no CAP_NET_RAW')
    expect(setup(dns).ability.own.unable.ipv4).toBeUndefined()
  })

  it('are all available without announcers, because the embedding program announces', () => {
    expect(setup().ability.own).toEqual({ unable: {}, without: {} })
  })

  it('exclude advertised interfaces that no announcer can use', () => {
    const arp = new FakeAnnouncer('arp', [4])
    arp.can = { interfaces: new Set(['eth0']) }
    const { ability } = setup(arp)
    ability.update({ pools: [poolWith(['eth0', 'eth1'], ['eth2'])] }, {})
    expect(ability.own.without).toEqual({ ipv4: new Set(['eth1', 'eth2']) })
  })
})

describe('the subnets of a node', () => {
  const subnets = new Map([
    ['eth0', new Set(['10.1.0.0/16'])],
    ['eth1', new Set(['0.0.0.0/24'])],
  ])
  const [whole, broken] = [['eth0', 'eth1'], ['eth0']].map(
    (names): AnnouncerCapability => ({ interfaces: new Set(names), subnets }),
  ) as [AnnouncerCapability, AnnouncerCapability]

  it('are the subnets with pool addresses on advertised interfaces', () => {
    const arp = new FakeAnnouncer('arp', [4])
    arp.can = whole
    const { ability } = setup(arp)
    expect(ability.own.subnets).toEqual(new Set(['0.0.0.0/24']))
    ability.update({ pools: [poolWith(['eth0'])] }, {})
    expect(ability.own.subnets).toBeUndefined()
  })

  it('count while their link is up, and after a link failure once the neighbours are resolved', async () => {
    const arp = new FakeAnnouncer('arp', [4])
    arp.can = whole
    const { ability } = setup(arp)
    arp.become(broken)
    expect(ability.own).toMatchObject({ lost: new Set(['0.0.0.0/24']), without: { ipv4: new Set(['eth1']) } })
    expect(ability.own.subnets).toBeUndefined()
    arp.become(whole)
    expect(ability.own.without).toEqual({})
    expect(ability.own.subnets).toEqual(new Set())
    arp.preparing[0]?.()
    await settle()
    expect(ability.own.subnets).toEqual(new Set(['0.0.0.0/24']))
    expect(ability.own.lost).toBeUndefined()
  })
})

describe('a rejoining node', () => {
  it('publishes the lowest priority while isolated, and applies it locally once it was declared dead', () => {
    const { ability, become } = setup(new FakeAnnouncer('arp', [4, 6]))
    become({ isIsolated: true, isUnconfirmed: true })
    expect([ability.own.last, ability.published.last]).toEqual([undefined, true])
    become({ lowestPriority: true })
    expect([ability.own.last, ability.published.last]).toEqual([true, true])
    become({})
    expect([ability.own.last, ability.published.last]).toEqual([undefined, undefined])
  })

  it('is ineligible on layer 2 while it listens for peers', () => {
    const { ability, become } = setup(new FakeAnnouncer('arp', [4, 6]))
    become({ ineligibleReason: 'it has not reached a peer yet' })
    expect(ability.own.unable.ipv4).toContain('not reached a peer')
    expect(ability.own.unable.ipv6).toContain('not reached a peer')
  })

  it('notifies the rejoin state machine when no announcer can answer', () => {
    const [arp, ndp] = [new FakeAnnouncer('arp', [4]), new FakeAnnouncer('ndp', [6])]
    const { answering } = setup(arp, ndp)
    arp.become({ unable: 'no interface is up' })
    ndp.become({ unable: 'no interface is up' })
    arp.become({})
    expect(answering).toEqual([true, false, true])
  })
})
