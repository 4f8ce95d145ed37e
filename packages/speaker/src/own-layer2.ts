import { arp, ndp } from '@carillon/arp'
import type { AnnouncerFactory } from '@carillon/model'
import { layer2RecipeOf } from '@carillon/runtime/unstable'

const builders = { arp, ndp }

/**
 * Recreates an `arp` or `ndp` announcer of another copy of the engine with this copy, and returns any other announcer unchanged.
 * The other copy would run in the main thread, and keep a frame budget of its own.
 */
export function withOwnLayer2(announcer: AnnouncerFactory): AnnouncerFactory {
  const recipe = layer2RecipeOf(announcer)
  if (!recipe) return announcer
  const build = builders[recipe.name]
  return recipe.builder === build ? announcer : build(recipe.options)
}
