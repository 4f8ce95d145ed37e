import { ManifestSource } from '@carillon/core'
import type { Snapshot } from '@carillon/model'
import { FakeClock } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { planOf } from '../commands/plan.ts'
import { vipsOfFlags } from './from-flags.ts'
import { objectsOf } from './source.ts'

const objectsFor = (flags: Parameters<typeof vipsOfFlags>[0], leased?: ReadonlyMap<string, string>) =>
  objectsOf({ vips: vipsOfFlags(flags) }, leased)

async function read(objects: readonly object[]): Promise<Snapshot> {
  const files = {
    read: async () => [{ path: '--address', text: '', objects }],
    watch: async () => async () => {},
  }
  await using source = new ManifestSource({ files, clock: new FakeClock() })
  return source.start()
}

it('generates a Service for each address, named after it where possible', async () => {
  const address = ['10.0.0.1/24', 'fd00::240', 'fd00::5:1', 'fd00:5::1', 'fd00:6::']
  const { services, problems } = await read(objectsFor({ address }))
  expect(problems).toEqual([])
  expect(
    services.map(({ metadata }) => [metadata.annotations['metallb.io/loadBalancerIPs'], metadata.name]),
  ).toEqual([
    ['10.0.0.1', 'address-10-0-0-1'],
    ['fd00::240', 'address-fd00-240'],
    ['fd00::5:1', 'address-fd000000000000000000000000050001'],
    ['fd00:5::1', 'address-fd000005000000000000000000000001'],
    ['fd00:6::', 'address-fd000006000000000000000000000000'],
  ])
})

it('generates a Service for a DHCP name once it has a lease', async () => {
  const address = ['dhcp', '10.0.0.1', 'dhcp:web', 'dhcp6:web']
  const flags = { address, prefer: ['dhcp:web=a'] }
  expect(vipsOfFlags(flags)?.map(vip => vip.address)).toEqual([
    'dhcp:carillon',
    '10.0.0.1',
    'dhcp:web',
    'dhcp6:web',
  ])
  const addresses = async (leased: Readonly<Record<string, string>>): Promise<readonly string[]> => {
    const { services, problems } = await read(objectsFor(flags, new Map(Object.entries(leased))))
    expect(problems).toEqual([])
    return services.map(
      ({ metadata }) => `${metadata.name} ${metadata.annotations['metallb.io/loadBalancerIPs']}`,
    )
  }
  const fixed = 'address-10-0-0-1 10.0.0.1'
  expect(await addresses({})).toEqual([fixed])
  expect(await addresses({ 'dhcp:web': '10.0.0.50' })).toEqual([fixed, 'address-web 10.0.0.50'])
  const all = await addresses({
    'dhcp:web': '10.0.0.51',
    'dhcp:carillon': '10.0.0.52',
    'dhcp6:web': 'fd00::50',
  })
  expect(all.toSorted()).toEqual([
    fixed,
    'address-6-web fd00::50',
    'address-carillon 10.0.0.52',
    'address-web 10.0.0.51',
  ])
})

it.each(['dhcp:', 'dhcp:Web', 'dhcp:web.lan', `dhcp:${'a'.repeat(53)}`, 'dhcp5'])(
  'rejects --address %s',
  text => {
    expect(() => vipsOfFlags({ address: [text] })).toThrow('or dhcp:web with a name')
  },
)

describe('--prefer', () => {
  const address = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
  const ownersAmong = async (alive: readonly string[], prefer: readonly string[]) => {
    const objects = objectsFor({ address, prefer })
    const options = { standalone: true, ignoreExcludeLb: false, alive }
    return planOf(await read(objects), options).services.map(({ announcements }) =>
      announcements.map(announcement => announcement.node).join(),
    )
  }

  it('elects the first preferred host that is alive', async () => {
    for (const [first, second] of [
      ['a', 'b'],
      ['b', 'a'],
    ] as const) {
      const prefer = [`10.0.0.1=${first}`, `10.0.0.2=${second},c`]
      const [announcement, two] = await ownersAmong(['a', 'b', 'c'], prefer)
      expect([announcement, two]).toEqual([first, second])
      expect((await ownersAmong([first, 'c', 'd', 'e'], prefer))[1]).toBe('c')
    }
  })

  it.each([
    ['10.0.0.9=a', '10.0.0.9 must also be specified with --address'],
    ['10.0.0.1', 'expected an address and a host'],
    ['node-a=10.0.0.1', 'expected an address and a host'],
  ])('rejects %s', (text, why) => {
    expect(() => vipsOfFlags({ address, prefer: [text] })).toThrow(why)
    expect(() => vipsOfFlags({ prefer: [text] })).toThrow('--prefer requires --address')
  })
})

describe('--sync-group', () => {
  const address = ['10.0.0.1', '10.0.0.2', '10.0.0.3', 'fd00::1']

  it('gives the group the preferred host of one member, in any order of the addresses', async () => {
    const objectsWith = (group: string, host: string) =>
      objectsFor({ address, syncGroup: [group], prefer: [`10.0.0.2=${host}`] })
    expect(objectsWith('fd00:0::1, 10.0.0.2/24,10.0.0.1,10.0.0.3', 'a')).toEqual(
      objectsWith(address.join(), 'a'),
    )
    for (const host of ['a', 'b']) {
      const options = { standalone: true, ignoreExcludeLb: false, alive: ['a', 'b'] }
      const { services } = planOf(await read(objectsWith(address.join(), host)), options)
      expect(services.map(({ announcements }) => announcements[0]?.node)).toEqual(address.map(() => host))
    }
  })

  it.each<[Parameters<typeof vipsOfFlags>[0], string]>([
    [{ syncGroup: ['10.0.0.1,10.0.0.2'] }, '--sync-group requires --address'],
    [{ address, syncGroup: ['10.0.0.1'] }, 'expected two or more'],
    [{ address, syncGroup: ['10.0.0.1,10.0.0.2,wan'] }, 'expected two or more'],
    [{ address, syncGroup: ['10.0.0.1,10.0.0.9'] }, '10.0.0.9 must also be specified with --address'],
    [{ address, syncGroup: ['10.0.0.1,10.0.0.2', '10.0.0.2,10.0.0.3'] }, '10.0.0.2 is already in another'],
    [{ address, syncGroup: ['10.0.0.1,10.0.0.2'], prefer: ['10.0.0.1=a', '10.0.0.2=b'] }, 'different hosts'],
  ])('rejects %j', (flags, message) => {
    expect(() => vipsOfFlags(flags)).toThrow(message)
  })
})
