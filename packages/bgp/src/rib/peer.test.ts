import { expect, test } from 'vitest'
import { PeerModel } from '../test-support/peer-model.ts'
import { encodeMessage, endOfRib } from '../wire/index.ts'

test('the peer model rejects the withdrawal of an unknown prefix', () => {
  const dialect = { fourOctetAs: true, extendedMessage: false }
  const peer = new PeerModel(dialect)
  peer.read(encodeMessage(endOfRib('ipv6'), dialect))
  expect(peer.markers).toEqual(['ipv6 endOfRib'])
  const withdrawn = [{ address: Uint8Array.of(10, 0, 0, 0), length: 8 }]
  expect(() =>
    peer.read(encodeMessage({ type: 'update', withdrawn, attributes: {}, announced: [] }, dialect)),
  ).toThrow()
})
