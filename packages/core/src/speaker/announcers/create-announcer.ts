import type { Announcer, AnnouncerContext, AnnouncerFactory } from '@carillon/model'

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null
const isDefinition = (value: unknown): boolean => isObject(value) && 'claim' in value

/** Throws a `TypeError` unless an item of the option `announcers` is a function. */
export function checkFactory(factory: unknown, index: number): void {
  if (typeof factory === 'function') return
  const field = `announcers[${index}]`
  if (isDefinition(factory))
    throw new TypeError(`${field} is only a definition: pass defineAnnouncer(definition)`)
  if (factory === undefined) throw new TypeError(`${field} is undefined: check its import`)
  throw new TypeError(`${field} must be the result of a call such as arp() or defineAnnouncer(definition)`)
}

function checkCreated(created: unknown, index: number): void {
  const field = `announcers[${index}]`
  if (typeof created === 'function')
    throw new TypeError(`${field} was not called: pass a list such as [arp(), ndp()]`)
  if (isObject(created) && 'events' in created) return
  if (isDefinition(created))
    throw new TypeError(`${field} returns only a definition: call it, and pass the result to defineAnnouncer`)
  throw new TypeError(`${field} returns no announcer: create one with defineAnnouncer`)
}

/** Calls an item of the option `announcers`. Throws a `TypeError` that names the mistake unless it yields an announcer. */
export function createAnnouncer(
  factory: AnnouncerFactory,
  index: number,
  context: AnnouncerContext,
): Announcer {
  checkFactory(factory, index)
  const created = factory(context)
  checkCreated(created, index)
  return created
}
