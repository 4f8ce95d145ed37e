import { describe, expect, it } from 'vitest'
import type { IPAddressPool } from '../../resources/types.generated.ts'
import { emptySnapshot } from '../../snapshot.ts'
import type { Pool } from '../config.ts'
import { parseConfig } from '../parse-config.ts'

const pool = (
  name: string,
  addresses: readonly string[],
  serviceAllocation?: IPAddressPool['spec']['serviceAllocation'],
): IPAddressPool => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name, labels: { color: name }, annotations: {} },
  spec: {
    addresses,
    autoAssign: true,
    avoidBuggyIPs: false,
    ...(serviceAllocation && { serviceAllocation }),
  },
})
const parse = (...pools: IPAddressPool[]) => parseConfig({ ...emptySnapshot, pools })
const only = (...pools: IPAddressPool[]): Pool => {
  const { config, problems } = parse(...pools)
  expect(problems).toEqual([])
  return config?.pools[0] as Pool
}
const complaints = (...pools: IPAddressPool[]): string[] => {
  return parse(...pools).problems.map(({ name, field, message }) => `${name} ${field}: ${message}`)
}

describe('pools', () => {
  it('keep their entries as written and their addresses in the order of the spec', () => {
    const { entries, ranges, labels, autoAssign } = only(
      pool('first', ['10.0.0.1-10.0.0.3', '10.0.0.4/30', '2001:db8::/127', '10.0.0.0/32']),
    )
    expect(entries.map(({ text }) => text)).toEqual([
      '10.0.0.1-10.0.0.3',
      '10.0.0.4/30',
      '2001:db8::/127',
      '10.0.0.0/32',
    ])
    expect(ranges.map(({ family, last, first }) => [family, last - first + 1n])).toEqual([
      [4, 7n],
      [6, 2n],
      [4, 1n],
    ])
    expect(labels).toEqual({ color: 'first' })
    expect(autoAssign).toBe(true)
  })

  it('come in name order, whatever the order of the source', () => {
    const { config } = parse(
      pool('b', ['10.0.1.0/24']),
      pool('a', ['10.0.0.0/24']),
      pool('C', ['10.0.2.0/24']),
    )
    expect(config?.pools.map(({ name }) => name)).toEqual(['C', 'a', 'b'])
  })

  it('need at least one address', () => {
    expect(complaints(pool('empty', []))).toEqual([
      'empty spec.addresses: is empty: give the pool at least one CIDR or range',
    ])
  })

  it('name every bad entry, not only the first', () => {
    expect(complaints(pool('bad', ['10.0.0.1', '10.0.1.0/24', 'x-y']))).toEqual([
      'bad spec.addresses[0]: "10.0.0.1" is not a valid address block: use a value such as 192.0.2.0/24 or 192.0.2.10-192.0.2.20',
      'bad spec.addresses[2]: "x-y" is not a valid address block: use a value such as 192.0.2.0/24 or 192.0.2.10-192.0.2.20',
    ])
  })

  it('may not overlap, and both entries are named', () => {
    expect(
      complaints(pool('b', ['192.168.1.10-192.168.1.20']), pool('a', ['10.0.0.0/8', '192.168.1.0/24'])),
    ).toEqual([
      'b spec.addresses[0]: 192.168.1.10-192.168.1.20 overlaps with 192.168.1.0/24 (spec.addresses[1]) of IPAddressPool "a": an address can be in one entry only',
    ])
  })

  it('may not overlap within one pool either', () => {
    expect(complaints(pool('a', ['fc00::/64', '10.0.0.0/24', 'fc00::5-fc00::6', '10.0.0.255/32']))).toEqual([
      'a spec.addresses[2]: fc00::5-fc00::6 overlaps with fc00::/64 (spec.addresses[0]): an address can be in one entry only',
      'a spec.addresses[3]: 10.0.0.255/32 overlaps with 10.0.0.0/24 (spec.addresses[1]): an address can be in one entry only',
    ])
  })

  it('may adjoin', () => {
    only(pool('a', ['10.0.0.0/24']), pool('b', ['10.0.1.0/24', 'fc00::/64']))
  })

  it('must have unique names', () => {
    expect(
      complaints(pool('a', ['10.0.0.0/24']), pool('a', ['10.0.1.0/24']), pool('a', ['10.0.2.0/24'])),
    ).toEqual(['a metadata.name: there are several objects of this kind and name: keep one'])
  })
})

describe('serviceAllocation', () => {
  it('is absent for a pool without rules', () => {
    expect(only(pool('a', ['10.0.0.0/24'])).serviceAllocation).toBeUndefined()
  })

  it('is present and admits every Service when empty', () => {
    expect(only(pool('a', ['10.0.0.0/24'], {})).serviceAllocation).toEqual({
      priority: 0,
      anyNamespace: true,
      namespaces: new Set(),
      namespaceSelectors: [],
      serviceSelectors: [],
    })
  })

  it('admits a namespace by selector only if its labels match', () => {
    const allocation = only(
      pool('a', ['10.0.0.0/24'], { priority: 10, namespaceSelectors: [{ matchLabels: { team: 'blue' } }] }),
    ).serviceAllocation
    expect(allocation?.anyNamespace).toBe(false)
    expect(allocation?.namespaces.size).toBe(0)
    expect(allocation?.namespaceSelectors.map(selector => selector.matches({ team: 'blue' }))).toEqual([true])
    expect(allocation?.priority).toBe(10)
  })

  it('keeps a negative priority, which MetalLB accepts', () => {
    expect(
      only(pool('a', ['10.0.0.0/24'], { priority: -5, namespaces: ['x'] })).serviceAllocation,
    ).toMatchObject({
      priority: -5,
      anyNamespace: false,
      namespaces: new Set(['x']),
    })
  })

  it('reports duplicate list entries', () => {
    const twice = [{ matchLabels: { a: 'b' } }, { matchLabels: { a: 'b' } }]
    expect(
      complaints(
        pool('a', ['10.0.0.0/24'], {
          namespaces: ['x', 'y', 'x'],
          namespaceSelectors: twice,
          serviceSelectors: twice,
        }),
      ),
    ).toEqual([
      'a spec.serviceAllocation.namespaceSelectors[1]: is the same as [0]: remove one of them',
      'a spec.serviceAllocation.namespaces[2]: "x" is in the list already, at [0]: remove one of them',
      'a spec.serviceAllocation.serviceSelectors[1]: is the same as [0]: remove one of them',
    ])
  })
})

describe('the annotation carillon.io/reserved', () => {
  const reserving = (text: string, ...addresses: readonly string[]): IPAddressPool => {
    const plain = pool('first', addresses)
    return { ...plain, metadata: { ...plain.metadata, annotations: { 'carillon.io/reserved': text } } }
  }

  it('names a Service for each address, of both families', () => {
    const { reserved } = only(
      reserving('10.0.0.5=shop/web, FD00::05 = shop/web,', '10.0.0.0/24', 'fd00::/64'),
    )
    expect([...(reserved ?? [])]).toEqual([
      ['10.0.0.5', 'shop/web'],
      ['fd00::5', 'shop/web'],
    ])
    expect(only(pool('first', ['10.0.0.0/24']))).not.toHaveProperty('reserved')
  })

  it('warns about each invalid entry, and keeps the valid entries', () => {
    const text =
      '10.0.0.1=shop/a, 10.0.1.1=shop/b, 10.0.0.2=web, 10.0.0.3=Shop/web, 10.0.0.1=shop/c, 10.0.0.4, x=shop/d'
    const { config, problems } = parse(reserving(text, '10.0.0.0/24'))
    expect([...(config.pools[0]?.reserved ?? [])]).toEqual([['10.0.0.1', 'shop/a']])
    expect(new Set(problems.map(({ severity }) => severity))).toEqual(new Set(['warning']))
    expect(problems.map(({ message }) => message.replace(/:.*/, ''))).toEqual([
      '10.0.1.1 is not in this pool',
      '"web" cannot be a Service',
      '"Shop/web" cannot be a Service',
      '10.0.0.1 is reserved for shop/a already',
      '"10.0.0.4" reserves nothing',
      '"x=shop/d" reserves nothing',
    ])
  })

  it('warns about an address that the pool never assigns', () => {
    const one = reserving('10.0.0.0=shop/web', '10.0.0.0/24')
    expect(complaints({ ...one, spec: { ...one.spec, avoidBuggyIPs: true } })).toEqual([
      'first metadata.annotations["carillon.io/reserved"]: the pool does not assign 10.0.0.0 because of avoidBuggyIPs: reserve another address',
    ])
  })

  it('require either a dynamic or a static prefix in each pool entry', () => {
    const behind = (prefixOf: string, ...addresses: readonly string[]): IPAddressPool => {
      const one = pool('home', addresses)
      return { ...one, metadata: { ...one.metadata, annotations: { 'carillon.io/prefix-of': prefixOf } } }
    }
    expect(only(behind('eth0', '::1:0/112', '::2:0-::2:ff', '192.0.2.0/24'))).toMatchObject({
      prefixOf: 'eth0',
    })
    const mixed = behind('eth0', '::1:0/112', '2001:db8::/112')
    expect(parse(mixed).config.pools[0]?.entries.map(({ text }) => text)).toEqual(['::1:0/112'])
    expect(complaints(mixed)).toEqual([
      expect.stringContaining('spec.addresses[1]: 2001:db8::/112 includes a prefix'),
    ])
    const { metadata, ...rest } = behind('eth0', '::1:0/112')
    const annotations = { ...metadata.annotations, 'carillon.io/addresses-from': 'ipam' }
    expect(complaints({ ...rest, metadata: { ...metadata, annotations } })).toEqual([
      expect.stringContaining('cannot be combined with carillon.io/addresses-from'),
    ])
    expect(complaints(behind('eth0, eth1', '::1:0/112'))).toEqual([
      expect.stringContaining('is not a valid interface name'),
    ])
    expect(complaints(pool('plain', ['::1:0/112']))).toEqual([expect.stringContaining('has no prefix')])
  })
})

describe('the annotation carillon.io/addresses-from', () => {
  const from = (source: string): IPAddressPool => {
    const plain = pool('first', ['10.0.0.0/24'])
    return {
      ...plain,
      metadata: { ...plain.metadata, annotations: { 'carillon.io/addresses-from': source } },
    }
  }

  it('sets the external address source', () => {
    expect(only(from('ipam')).addressesFrom).toBe('ipam')
    expect(only(pool('first', ['10.0.0.0/24']))).not.toHaveProperty('addressesFrom')
  })

  it('rejects other values, and the pool then assigns nothing', () => {
    const { config, problems } = parse(from('IPAM'))
    expect(problems).toMatchObject([
      { severity: 'error', field: 'metadata.annotations["carillon.io/addresses-from"]' },
    ])
    expect(config.pools).toEqual([])
  })
})

describe('the annotations carillon.io/ipam-*', () => {
  const annotated = (annotations: Readonly<Record<string, string>>): IPAddressPool => {
    const plain = pool('first', ['10.0.0.0/24'])
    return { ...plain, metadata: { ...plain.metadata, annotations } }
  }
  const fromIpam = { 'carillon.io/addresses-from': 'ipam' }

  it('set the VRF, the tenant and extra fields', () => {
    const annotations = {
      'carillon.io/ipam-vrf': ' dmz ',
      'carillon.io/ipam-tenant': 'shop',
      'carillon.io/ipam-fields': '{"role": "vip"}\n',
    }
    expect(only(annotated({ ...fromIpam, ...annotations })).ipam).toEqual({
      vrf: 'dmz',
      tenant: 'shop',
      fields: { role: 'vip' },
    })
    expect(only(annotated(fromIpam))).not.toHaveProperty('ipam')
  })

  it.each(['role: vip', '["vip"]', 'null'])('reject the fields %s', fields => {
    const { config, problems } = parse(annotated({ ...fromIpam, 'carillon.io/ipam-fields': fields }))
    expect(problems).toMatchObject([
      { severity: 'error', field: 'metadata.annotations["carillon.io/ipam-fields"]' },
    ])
    expect(config.pools).toEqual([])
  })

  it('cause a warning on a pool that does not use the IPAM', () => {
    expect(complaints(annotated({ 'carillon.io/ipam-vrf': 'dmz' }))).toEqual([
      expect.stringContaining('has no effect without carillon.io/addresses-from: ipam'),
    ])
  })
})
