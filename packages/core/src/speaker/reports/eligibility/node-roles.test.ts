import { expect, it } from 'vitest'
import { ad, bgpAd, config, peer } from '../../../../../model/src/test-support/plan-fixtures.ts'
import { hasNoAvailableRole, nodeRolesOf } from './node-roles.ts'

const able = { unable: {}, without: {} }

it('derives the roles of a node from the advertisements that select it', () => {
  const rolesFor = (...args: Parameters<typeof config>) => [
    ...nodeRolesOf(config(...args), { on: 'n1' }).keys(),
  ]
  const both = { layer2: [ad()], bgp: [bgpAd()], families: [4] as const }
  expect(rolesFor({ lan: both })).toEqual(['ipv4'])
  expect(rolesFor({ lan: both }, [peer('tor')])).toEqual(['ipv4', 'bgp'])
  expect(rolesFor({ lan: { ...both, layer2: [] } }, [peer('tor')])).toEqual(['bgp'])
  expect(rolesFor({ lan: { ...both, layer2: [ad({ nodes: ['on=n2'] })] } })).toEqual([])
  expect(rolesFor({ lan: both }, [peer('tor', { nodes: ['on=n2'] })])).toEqual(['ipv4'])
})

it('a node that lacks all advertised interfaces has no available role', () => {
  const roles = nodeRolesOf(config({ lan: { layer2: [ad({ interfaces: ['eth1'] })], families: [4] } }), {})
  expect(hasNoAvailableRole(roles, able)).toBe(false)
  expect(hasNoAvailableRole(roles, { unable: {}, without: { ipv4: new Set(['eth1']) } })).toBe(true)
  expect(hasNoAvailableRole(nodeRolesOf(config({}), {}), able)).toBe(false)
})
