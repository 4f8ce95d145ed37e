import type { Announcer, AnnouncerContext, AnnouncerFactory, ClosableAnnouncer } from '@carillon/model'
import { arp, bgp, ndp } from '@carillon/speaker'
import { expectTypeOf, it } from 'vitest'

it('a list of built-in announcers accepts a custom announcer without close()', () => {
  const announcers = [arp(), ndp(), bgp()]
  expectTypeOf<AnnouncerFactory>().toExtend<(typeof announcers)[number]>()
  expectTypeOf<() => string>().not.toExtend<(typeof announcers)[number]>()
  expectTypeOf(announcers).toExtend<AnnouncerFactory<Announcer>[]>()
})

it('a built-in announcer has close()', () => {
  expectTypeOf((context: AnnouncerContext) => arp()(context)).returns.toEqualTypeOf<ClosableAnnouncer>()
  expectTypeOf<ReturnType<ReturnType<typeof arp>>>().toEqualTypeOf<ClosableAnnouncer>()
  expectTypeOf(arp()).toExtend<AnnouncerFactory<ClosableAnnouncer>>()
})
