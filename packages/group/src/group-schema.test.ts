// The compiler checks these tests. The functions are never called.
import { expectTypeOf, it } from 'vitest'
import { Group } from './group.ts'
import { join } from './join.ts'
import type { MemberData } from './members/member-data.ts'

interface Load {
  http: number
}
interface Order {
  item: string
}
interface Shop {
  data: Load
  messages: Order
  requests: { stock: (order: Order) => Promise<number>; version(): string }
}

it('types data, messages and requests by the schema', () => {
  void (async (load: Load) => {
    const group = await join<Shop>({ data: load })
    expectTypeOf(group.members[0]?.data).toEqualTypeOf<Readonly<Load> | undefined>()
    group.on('member:join', ({ data }) => expectTypeOf(data).toEqualTypeOf<Readonly<Load> | undefined>())
    group.on('message', order => expectTypeOf(order).toEqualTypeOf<Order>())
    group.handle('stock', async order => expectTypeOf(order).toEqualTypeOf<Order>() && 1)
    expectTypeOf(await group.request('n2', 'stock', { item: 'pear' })).toEqualTypeOf<number>()
    const { responses } = await group.requestAll('version', undefined)
    expectTypeOf(responses).toEqualTypeOf<ReadonlyMap<string, string>>()
    // @ts-expect-error: wrong data
    await join<Shop>({ data: { http: '80' } })
    // @ts-expect-error: wrong data
    group.setData({})
    // @ts-expect-error: wrong message
    await group.send('n2', 'pear')
    // @ts-expect-error: wrong message
    await group.broadcast('pear')
    // @ts-expect-error: unknown request
    await group.request('n2', 'price', { item: 'pear' })
    // @ts-expect-error: wrong request
    await group.request('n2', 'stock', 'pear')
    // @ts-expect-error: wrong response
    group.handle('stock', () => 'many')
  })
})

it('keeps the released types without a schema, and for the fields that a schema omits', () => {
  void (async (value: unknown) => {
    const group = await join({ data: { http: 8080 } })
    expectTypeOf(group).toEqualTypeOf<Group>()
    expectTypeOf<Awaited<ReturnType<typeof join>>>().toEqualTypeOf<Group>()
    expectTypeOf(group.members[0]?.data).toEqualTypeOf<MemberData | undefined>()
    group.on('message', message => expectTypeOf(message).toBeUnknown())
    group.answer((customer: string) => customer.length)
    expectTypeOf(await group.ask<number>('n2', 'customer-42')).toEqualTypeOf<number>()
    if (value instanceof Group) expectTypeOf(value.members[0]?.data).toEqualTypeOf<MemberData | undefined>()
    const partial = await join<{ messages: Order }>()
    expectTypeOf(partial.members[0]?.data).toEqualTypeOf<MemberData | undefined>()
  })
})

it('accepts a typed group where code expects any group', () => {
  void (async (): Promise<Group> => {
    const group = await join<Shop>()
    return group
  })
})
