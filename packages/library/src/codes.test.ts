import { readFileSync } from 'node:fs'
import { codes as groupCodes } from '@carillon/group'
import { expect, it } from 'vitest'
import { codes } from './index.ts'

it("has every code of the library's reference", () => {
  const reference = readFileSync(new URL('../../../docs/reference/library.md', import.meta.url), 'utf8')
  const listed = reference.split('## Error codes')[1]?.match(/(?<=^\| `)[A-Z_]+(?=` \|)/gm)
  expect(listed).toHaveLength(24)
  expect(Object.keys(codes).sort()).toEqual(listed?.sort())
})

it("keeps the group's codes with their meanings", () => {
  expect(codes).toMatchObject(groupCodes)
})
