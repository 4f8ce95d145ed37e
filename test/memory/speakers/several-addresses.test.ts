import { expect, it } from 'vitest'
import { resource } from '../../support/memory/resource.ts'
import { type DaemonOptions, daemons } from '../../support/memory/sites.ts'

const names = ['node-a', 'node-b', 'node-c']
const addresses = ['10.0.0.0', '10.0.0.1', '10.0.0.2']
const web = [
  resource('metallb.io/v1beta1', 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/24'] }),
  resource('metallb.io/v1beta1', 'L2Advertisement', 'lan', {}),
  resource(
    'v1',
    'Service',
    'web',
    { type: 'LoadBalancer', ports: [{ port: 80 }] },
    { 'carillon.io/addresses': '3' },
  ),
]
const nodes = names.map(name => resource('v1', 'Node', name, {}))

it.each<[string, DaemonOptions, typeof web]>([
  ['by election', {}, [...web, ...nodes]],
  ['spread evenly', { spread: true }, [...web, ...nodes]],
  ['sticky, without Node objects', { sticky: true }, web],
])(
  'the three IPs of a Service are on three hosts, and only the IP of a failed host moves: %s',
  async (_, options, manifests) => {
    const hosts = daemons(1, manifests, options)
    await hosts.form(names)
    await hosts.run(3000)
    const before = addresses.map(address => hosts.holders(address))
    expect(before.flat().toSorted()).toEqual(names)
    const dead = before[1]?.[0] ?? ''
    const client = hosts.addClient(['10.0.0.1'])
    hosts.crash(dead)
    let silentMs = 0
    await hosts.run(2000, () => {
      const [first, second, third] = addresses.map(address => hosts.holders(address))
      expect([first, third]).toEqual([before[0], before[2]])
      if (second?.length === 0) silentMs += 5
    })
    expect(silentMs).toBeLessThanOrEqual(600)
    expect(client.claimants('10.0.0.1', 2000)).toEqual(hosts.holders('10.0.0.1'))
    await hosts.during(3000, hosts.start(dead))
    await hosts.run(5000)
    expect(addresses.flatMap(address => hosts.holders(address)).toSorted()).toEqual(names)
  },
)
