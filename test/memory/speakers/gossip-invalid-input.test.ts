import { encodeMessage, encodePacket, messageTypes } from '@carillon/gossip/wire'
import { expect } from 'vitest'
import { scriptedTest } from '../../support/memory/scripted-peer.ts'

scriptedTest(
  'corrupt and empty packets are counted and not delivered',
  {},
  async ({ cluster, node, peers: [peer], events }) => {
    const delivered: number[][] = []
    node.gossip.receive(payload => delivered.push([...payload]))
    const intact = encodePacket([encodeMessage({ type: 'user', payload: Uint8Array.of(1) })], {
      checksum: true,
    })
    const corrupt = Uint8Array.of(...intact.subarray(0, -1), 2)
    const emptyPart = Uint8Array.of(messageTypes.compound, 1, 0, 0)
    for (const packet of [corrupt, new Uint8Array(), emptyPart, intact]) peer.sendPacket(packet)
    await cluster.run(100)
    expect(delivered).toEqual([[1]])
    expect(node.gossip.stats().dropped).toMatchObject({ badCrc: 1, empty: 2 })
    expect(events()).toEqual([])
  },
)

/** A stream header whose only field is 2^25, in msgpack. */
const oversized = (type: number, field: string): Uint8Array =>
  Uint8Array.of(type, 0x81, 0xa0 + field.length, ...Buffer.from(field), 0xce, 2, 0, 0, 0)

for (const [title, header, cause] of [
  ['too many members', oversized(messageTypes.pushPull, 'Nodes'), 'tooLarge'],
  ['an oversized application state', oversized(messageTypes.pushPull, 'UserStateLen'), 'tooLarge'],
  ['an oversized user message', oversized(messageTypes.user, 'UserMsgLen'), 'tooLarge'],
  ['an empty label', Uint8Array.of(messageTypes.label, 0), 'badLabel'],
] as const)
  scriptedTest(
    `a stream that announces ${title} is closed immediately`,
    {},
    async ({ node, peers: [peer] }) => {
      expect(await peer.request(header)).toMatchObject({ isClosed: true })
      expect(node.gossip.stats().dropped).toMatchObject({ [cause]: 1 })
    },
  )
