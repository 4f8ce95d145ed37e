import { expect, it } from 'vitest'
import { displayName } from './service-name.ts'

it('calls only the VIP of a host by its IP, whatever the name of its pool is', () => {
  const service = { namespace: 'default', name: 'web', addresses: ['10.0.0.1'], pool: 'host-addresses-dmz' }
  expect(displayName(service)).toBe('default/web')
  expect(displayName({ ...service, isHostVip: true })).toBe('10.0.0.1')
})
