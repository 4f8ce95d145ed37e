import { expect, it } from 'vitest'
import { resource } from '../../support/memory/resource.ts'
import { daemons } from '../../support/memory/sites.ts'

const metallb = 'metallb.io/v1beta1'
const names = Array.from({ length: 20 }, (_, i) => `web-${i}`)
const manifests = [
  resource(
    metallb,
    'IPAddressPool',
    'home',
    { addresses: ['::1:0/112'] },
    { 'carillon.io/prefix-of': 'eth0' },
  ),
  resource(metallb, 'L2Advertisement', 'all', {}),
  ...names.map(name => resource('v1', 'Service', name, { type: 'LoadBalancer', ports: [{ port: 80 }] })),
]
const [before, after] = ['2001:db8:1::', '2001:db8:2::'] as const

const all = ['a', 'b', 'c']

/** Three hosts that have the prefix `before`. */
async function threeHosts() {
  const hosts = daemons(1, manifests)
  const give = (name: string, ...prefixes: readonly string[]): void => {
    const { machine, address } = hosts.node(name)
    machine.connect('eth0', 'lan', address, ...prefixes.map(prefix => `${prefix}7`))
  }
  /** Returns, for each Service, the hosts that announce its IP under `prefix`. */
  const holders = (prefix: string): readonly string[] =>
    names.map((_, i) => hosts.holders(`${prefix}1:${i.toString(16)}`).join())
  for (const name of all) give(name)
  await hosts.form(all)
  for (const name of all) give(name, before)
  await hosts.run(1000)
  const owners = holders(before)
  expect(new Set(owners)).toEqual(new Set(all))
  return { hosts, give, holders, owners }
}

it('every IP keeps an owner while hosts learn a new IPv6 prefix one by one, or lose the old prefix', async () => {
  const { hosts, give, holders, owners } = await threeHosts()
  for (const name of all) {
    give(name, after, before)
    await hosts.run(300, () => expect(holders(before)).toEqual(owners))
  }
  await hosts.run(1000)
  expect([holders(after), holders(before)]).toEqual([owners, owners])
  // As after a restart, when no router advertises the old prefix any more.
  give('b', after)
  await hosts.run(2000)
  expect(holders(after)).toEqual(owners)
  expect(holders(before).map((owner, i) => (owners[i] === 'b' ? 'b' : owner))).toEqual(owners)
  expect(new Set(holders(before))).toEqual(new Set(['a', 'c']))
})

it('no standby acquires an IP while its prefix appears or expires on one host after the other', async () => {
  const { hosts, give, holders, owners } = await threeHosts()
  const standbys = (prefix: string) =>
    holders(prefix).filter((holder, i) => ![owners[i], ''].includes(holder))
  for (const prefixes of [[after, before], [after]]) {
    for (const name of all) {
      give(name, ...prefixes)
      await hosts.run(500, () => expect([...standbys(before), ...standbys(after)]).toEqual([]))
    }
    await hosts.run(5000)
  }
  expect(holders(after)).toEqual(owners)
  expect(new Set(holders(before))).toEqual(new Set(['']))
})
