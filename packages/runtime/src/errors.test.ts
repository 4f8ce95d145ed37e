import { expect, it } from 'vitest'
import { CarillonError } from './errors.ts'

it('recognizes the errors of another copy of this package, but not as those of a subclass', async () => {
  const copy = await import(new URL('./errors.ts?copy', import.meta.url).href)
  class Special extends CarillonError {}
  const errors = [new copy.CarillonError('A', 'a'), new Special('B', 'b'), new Error('c'), undefined]
  expect(copy.CarillonError).not.toBe(CarillonError)
  expect(errors.map(error => error instanceof CarillonError)).toEqual([true, true, false, false])
  expect(errors.map(error => error instanceof Special)).toEqual([false, true, false, false])
})
