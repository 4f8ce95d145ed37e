import { expect, it } from 'vitest'
import { errnoOf } from '../failure.ts'
import { u32 } from './attributes.ts'
import { DUMP_INTERRUPTED, kinds, type NetlinkMessage } from './message.ts'
import { objectIn } from './nftables-read.ts'

const NEW_RULE = 0xa06
const context = { operation: 'nftables' }

function message(kind: number, errno: number, flags = 0): NetlinkMessage {
  return { kind, flags, sequence: 1, port: 0, body: new DataView(u32(errno).buffer) }
}

it('takes a missing object for an empty response', () => {
  expect(objectIn(message(kinds.error, errnoOf('ENOENT')), context)).toBeUndefined()
})

it.each([kinds.error, kinds.done])('fails on any other error in a message of type %i', kind => {
  expect(() => objectIn(message(kind, errnoOf('EPERM')), context)).toThrow(
    expect.objectContaining({ code: 'EPERM' }),
  )
})

it.each([NEW_RULE, kinds.done])('fails if a message of type %i reports an interrupted dump', kind => {
  expect(() => objectIn(message(kind, 0, DUMP_INTERRUPTED), context)).toThrow(
    expect.objectContaining({ code: 'EINTR' }),
  )
})
