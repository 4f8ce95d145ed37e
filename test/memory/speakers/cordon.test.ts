import { expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { daemons, runs } from '../../support/memory/sites.ts'

const addresses = ['10.0.0.1', 'fd00::1']
const manifests = (...cordoned: string[]) => [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/24', 'fd00::/120'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'lan', {}),
  ...addresses.map(address => service(address)),
  ...['a', 'b'].map(name => resource('v1', 'Node', name, { unschedulable: cordoned.includes(name) })),
]

it('a cordoned node with avoidCordoned has the lowest priority, also as a sticky owner', async () => {
  const hosts = daemons(1, manifests(), { sticky: true })
  const ownersAfter = async (change: unknown): Promise<readonly string[]> => {
    await hosts.during(1500, change)
    return addresses.flatMap(address => hosts.holders(address))
  }
  const cordon = async (...names: string[]): Promise<void> => {
    for (const name of hosts.running) hosts.on(name).source.set(manifests(...names))
  }
  await ownersAfter(hosts.start('a', runs(manifests(), { sticky: true, avoidCordoned: true })))
  expect(await ownersAfter(hosts.start('b'))).toEqual(['a', 'a'])
  expect(await ownersAfter(cordon('a'))).toEqual(['b', 'b'])
  const { members } = hosts.on('b').speaker.status()
  expect(members.find(({ name }) => name === 'a')?.obstacles).toMatchObject([{ because: 'nodeCordoned' }])
  // Node b lacks the option, and has claimed the addresses.
  expect(await ownersAfter(cordon('b'))).toEqual(['b', 'b'])
  await cordon('a')
  expect(await ownersAfter(hosts.crash('b'))).toEqual(['a', 'a'])
})
