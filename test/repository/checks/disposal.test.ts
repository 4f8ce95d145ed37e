import { expect, it } from 'vitest'

const packages = {
  group: await import('@carillon/group'),
  gossip: await import('@carillon/gossip'),
  core: await import('@carillon/core'),
  kubernetes: await import('@carillon/kubernetes'),
  servicelb: await import('@carillon/kubernetes/servicelb'),
  bgp: await import('@carillon/bgp'),
  bfd: await import('@carillon/bgp/bfd'),
  host: await import('@carillon/host'),
  'test-apiserver': await import('@carillon/test-apiserver'),
}

/** Returns the prototype of every class that a package exports. */
const prototypesOf = (exported: object): readonly (readonly [string, object])[] =>
  Object.entries(exported).flatMap(([name, one]) =>
    typeof one === 'function' && one.prototype ? [[name, one.prototype as object] as const] : [],
  )

it.each(Object.entries(packages))('every async-disposable class in %s has close()', (_, exported) => {
  const ending = prototypesOf(exported).filter(([, one]) => Symbol.asyncDispose in one)
  expect(ending).not.toEqual([])
  expect(ending.filter(([, one]) => !('close' in one)).map(([name]) => name)).toEqual([])
})
