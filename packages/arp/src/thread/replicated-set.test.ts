import { expect, test } from 'vitest'
import { type Item, ReplicatedSet } from './replicated-set.ts'

const advertisement = (address: string, interfaces: unknown = 'all') => ({
  address,
  services: ['default/web'],
  options: { interfaces },
})

test('returns only the delta, and the whole set for a new worker', () => {
  const set = new ReplicatedSet<Item>(item => item)
  const [one, two, three] = [
    { advertisement: advertisement('192.0.2.1') },
    { advertisement: advertisement('192.0.2.2') },
    { advertisement: advertisement('192.0.2.3', ['eth1']) },
  ]
  expect(set.update([one, two])?.change).toEqual({
    set: [{ interfaces: 'all', addresses: '192.0.2.1 192.0.2.2' }],
    removed: '',
  })
  expect(set.update([one, two])).toBeUndefined()
  expect(set.update([two, three])?.change).toEqual({
    set: [{ interfaces: ['eth1'], addresses: '192.0.2.3' }],
    removed: '192.0.2.1',
  })
  expect(set.all()).toEqual({
    set: [
      { interfaces: 'all', addresses: '192.0.2.2' },
      { interfaces: ['eth1'], addresses: '192.0.2.3' },
    ],
    removed: '',
  })
})

test('resends a standby address whose owner has changed', () => {
  const set = new ReplicatedSet<Item>(item => item)
  const web = advertisement('192.0.2.1')
  expect(set.update([{ advertisement: web, after: 'a' }])?.change.set).toEqual([
    { interfaces: 'all', after: 'a', addresses: '192.0.2.1' },
  ])
  expect(set.update([{ advertisement: web, after: 'b' }])?.change.set).toEqual([
    { interfaces: 'all', after: 'b', addresses: '192.0.2.1' },
  ])
})
