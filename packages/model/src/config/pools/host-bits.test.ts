import { expect, it } from 'vitest'
import { collect } from '../../collect.ts'
import { parseResource } from '../../resources/parse.ts'
import type { Resource } from '../../resources/resource.ts'
import { parseConfig } from '../parse-config.ts'

type Value = string | number | boolean | readonly Value[] | { readonly [key: string]: Value }

const specs: Readonly<Record<string, { readonly [key: string]: Value }>> = {
  IPAddressPool: { addresses: ['10.0.0.0/24'] },
  BGPPeer: { myASN: 64512, peerASN: 64513, peerAddress: '192.0.2.1' },
  BFDProfile: {},
  L2Advertisement: {},
  Community: {},
}

/** The problems of an object with this field in its specification. */
function problemsWith(kind: string, field: string, value: Value): readonly string[] {
  const object = {
    apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1',
    kind,
    metadata: { name: 'a' },
    spec: { ...specs[kind], [field]: value },
  }
  const { resource, problems = [] } = parseResource(object) ?? {}
  const snapshot = collect(resource ? [resource as Resource] : [], problems)
  return parseConfig(snapshot).problems.map(({ message }) => message)
}

it('warns about a CIDR with host bits, and keeps the whole block', () => {
  expect(problemsWith('IPAddressPool', 'addresses', ['192.0.2.200/28'])).toEqual([
    expect.stringContaining('the whole block from 192.0.2.192 to 192.0.2.207'),
  ])
  expect(problemsWith('IPAddressPool', 'addresses', ['::ffff:192.0.2.200/124'])).toEqual([
    expect.stringContaining('the whole block from 192.0.2.192 to 192.0.2.207'),
  ])
  for (const text of ['192.0.2.192/28', '192.0.2.200/32', '192.0.2.200-192.0.2.207', 'FD00::/64'])
    expect(problemsWith('IPAddressPool', 'addresses', [text])).toEqual([])
})
