import { expect, it } from 'vitest'
import { ndp } from './ndp.ts'
import { defaultOptions, parseOptions } from './options.ts'

it.each(Object.keys(defaultOptions))('uses the default if %s is undefined', name => {
  expect(parseOptions({ [name]: undefined })).toEqual(parseOptions())
  expect(ndp({ [name]: undefined })).toBeTypeOf('function')
})
