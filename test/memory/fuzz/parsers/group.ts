import { decodeDocument } from '../../../../packages/group/src/members/document.ts'
import { versionInfoOf } from '../../../../packages/group/src/members/version-info.ts'
import { decodeTaskClaims } from '../../../../packages/group/src/task-claims/task-claims.ts'
import { MemoryGroups } from '../../../../packages/group/src/test-support/memory-groups.ts'
import { assertUnpolluted, kindsOf, type Parser, textOf } from '../parser.ts'

/** Sends the input as a gossip user message to a new group in memory. The outcome is the group's reaction. */
async function message(bytes: Uint8Array): Promise<string> {
  const memory = new MemoryGroups()
  const group = await memory.join('n1')
  const reactions: string[] = []
  group.on('message', () => void reactions.push('message'))
  group.answer(() => reactions.push('request'))
  const peer = await memory.joinRaw('n2')
  peer.heard.length = 0
  await memory.run(peer.gossip.tell('n1', bytes))
  await memory.clock.advanceAsync(50)
  // Gossip catches and logs the exceptions of its listeners.
  const failure = memory.log.lines.find(({ level }) => level === 'error')
  if (failure) throw failure.fields.err ?? new Error(failure.message)
  assertUnpolluted()
  return kindsOf([...reactions, ...peer.heard.flatMap(reply => Object.keys(Object(reply)))])
}

const words = ['"__proto__"', 'null', '[]', '{}', '-1', '1e999', '{"toString":0}']

/** Member metadata, documents and messages of groups. */
export const groupParsers: readonly Parser[] = [
  {
    name: 'group-metadata',
    read: bytes => {
      const claims = decodeTaskClaims(bytes)
      return `${Math.min(claims.size, 3)} claims, rules ${Math.min(versionInfoOf(claims)?.protocolVersion ?? 0, 3)}`
    },
  },
  {
    name: 'group-document',
    read: bytes => {
      const { data, claims } = decodeDocument(textOf(bytes))
      assertUnpolluted()
      return `${typeof data}, ${decodeTaskClaims(claims).size > 0}`
    },
    words,
  },
  { name: 'group-message', read: message, words },
]
