import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'

it('a leased VIP is never served outside its term', () => {
  expect(simulate('1-40', '--leased', '--json', '--jobs=1')).toMatchObject({ stdout: '', status: 0 })
})
