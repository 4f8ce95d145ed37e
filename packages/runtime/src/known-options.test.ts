import { expect, it } from 'vitest'
import { checkKnownOptions, checkSwitch } from './known-options.ts'

const check = (options: object) => () =>
  checkKnownOptions('create', options, ['peers', 'name'], { seeds: 'peers' })

it('rejects an unknown option with the nearest valid name', () => {
  expect(check({ peer: [] })).toThrow(new TypeError('create: unknown option "peer"; did you mean "peers"?'))
  expect(check({ seeds: [], peers: [] })).toThrow('did you mean "peers"?')
  expect(check({ constructor: 1 })).toThrow('unknown option "constructor"; the options are peers, name')
  expect(check({ peers: [], seeds: undefined })).not.toThrow()
})

it.each([5, true, null, '', 'secret'])('rejects %j in place of the options, and shows no text', given => {
  expect(check(given as never)).toThrow(/^create: options must be an object, not (5|true|null|text)$/)
})

it('accepts only a boolean or undefined for a switch', () => {
  for (const value of [true, false, undefined])
    expect(() => checkSwitch('create', 'sticky', value)).not.toThrow()
  for (const value of ['false', '', 0, 1, null])
    expect(() => checkSwitch('create', 'sticky', value)).toThrow('create: sticky must be true or false')
})
