import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import {
  decodePacket,
  encodeMessage,
  encodePacket,
  encodeStream,
  StreamReader,
  type WireOptions,
} from '@carillon/gossip/wire'
import { expect, it } from 'vitest'
import { GossipLab } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'
import { type Recorded, record } from '../../support/peers/recording.ts'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

/** Decodes and re-encodes each message from these senders, and expects identical bytes. Returns the message types. */
function reencode(recorded: Recorded, from: readonly string[], options: WireOptions): ReadonlySet<string> {
  const types = new Set<string>()
  for (const { bytes } of recorded.datagrams.filter(captured => from.includes(captured.from))) {
    const { messages, dropped } = decodePacket(bytes, options)
    expect(dropped).toEqual([])
    for (const { type } of messages) types.add(type)
    const nonce = (): Uint8Array => bytes.slice(1, 13)
    const parts = messages.map(message => encodeMessage(message))
    const ours = [false, true].map(checksum => hex(encodePacket(parts, { ...options, nonce, checksum })))
    expect(ours).toContain(hex(bytes))
  }
  for (const { bytes, dialer } of recorded.streams.filter(captured =>
    from.includes(captured.from.replace(/:.*/, '')),
  )) {
    const reader = new StreamReader(dialer ? 'acceptor' : 'dialer', options)
    const result = reader.push(bytes) ?? reader.end()
    // A process that was killed, or was sending when the recording ended, leaves an incomplete message.
    if ('dropped' in result && result.dropped === 'truncated') continue
    if ('dropped' in result) throw new Error(`${result.dropped}: ${hex(bytes)}`)
    const { message } = result
    types.add(`stream ${message.type}`)
    const nonce = (): Uint8Array => bytes.slice(6, 18)
    const side = dialer ? 'dialer' : 'acceptor'
    const ours = encodeStream(side, message, { ...options, nonce, integers: 'unsigned' })
    expect(hex(ours)).toBe(hex(bytes))
  }
  return types
}

const hosts = ['we', 'go-1', 'go-2', 'go-3']

describeInterop('memberlist wire format', () => {
  for (const { title, keys, compress, bare } of [
    { title: 'unencrypted, compressed', keys: [], compress: true, bare: false },
    { title: 'unencrypted, not compressed', keys: [], compress: false, bare: false },
    { title: 'encrypted, compressed', keys: [randomBytes(32)], compress: true, bare: false },
    { title: 'encrypted, not compressed', keys: [randomBytes(16)], compress: false, bare: false },
    { title: 'without a delegate, as in MetalLB', keys: [randomBytes(32)], compress: true, bare: true },
  ]) {
    it.concurrent(`re-encodes captured memberlist messages to identical bytes: ${title}`, async () => {
      await using lab = await GossipLab.build(
        `bytes-${keys[0]?.length ?? 0}-${Number(compress)}${Number(bare)}`,
        hosts,
      )
      const settings = { compress, keys: keys.map(hex) }
      const recorded = await record(lab.net, 'we', async () => {
        // All members have metadata or none: memberlist distinguishes two forms of empty metadata, we do not.
        const ours = bare ? {} : { meta: 'ours', state: 'ours' }
        const theirs = bare ? { bare } : { meta: 'theirs', state: 'theirs' }
        await lab.start('embedded', 'we', { ...settings, ...ours, profile: 'lan' })
        const options = { ...settings, ...theirs, join: ['we'] }
        const go = await lab.start('go', 'go-1', options)
        await lab.start('go', 'go-2', options)
        const victim = await lab.start('go', 'go-3', options)
        await lab.waitForMembers(['go-1', 'go-2', 'go-3', 'we'])
        if (!bare) {
          await go.request('meta', 'theirs, but new')
          await go.request('broadcast', 'a word for all')
        }
        await go.request('send', 'we', 'packet', 'a short word')
        await go.request('send', 'we', 'stream', 'a word with a guarantee')
        await pause(1500)
        const from = performance.now()
        await victim.kill()
        await lab.waitForDeparture('go-3', from, lab.running)
        // Give the Go peers time to gossip the failure, even if they learned of it from Carillon.
        await pause(3000)
      })
      const theirs = ['go-1', 'go-2', 'go-3'].map(host => lab.address(host))
      const ports = theirs.map(address => `${address}:7946`)
      const types = reencode(recorded, [...theirs, ...ports], { keys: { keys }, compress })
      expect([...types]).toEqual(
        expect.arrayContaining([
          ...['ping', 'ack', 'alive', 'suspect', 'dead', 'user'],
          ...['stream pushPull', 'stream user'],
        ]),
      )
    })
  }
})
