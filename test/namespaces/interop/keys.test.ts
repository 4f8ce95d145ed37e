import { createHash, randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import type { CommandPeer } from '../../support/peers/command-peer.ts'
import { GossipLab, newKey } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'

/** memberlist's log message for a packet that it cannot decrypt. */
const decryptionFailure = /no installed keys could decrypt/i

/** Fails if any peer received a packet that none of its keys could decrypt. */
async function expectAllDecrypted(ours: readonly CommandPeer[], go: readonly CommandPeer[]): Promise<void> {
  for (const peer of ours) expect(await peer.request('refused'), peer.name).toEqual({})
  for (const peer of go) expect(peer.log, peer.name).not.toMatch(decryptionFailure)
}

describeInterop('gossip encryption', () => {
  for (const bytes of [16, 24, 32]) {
    it.concurrent(`interoperates with memberlist and serf using a key of ${bytes} bytes`, async () => {
      await using lab = await GossipLab.build(`aes-${bytes}`, ['we', 'go', 'serf'])
      const keys = [newKey(bytes)]
      const carillon = await lab.start('carillon', 'we', { keys, besideSerf: true, profile: 'lan' })
      const go = await lab.start('go', 'go', { keys, besideSerf: true, join: ['we'] })
      const serf = await lab.start('serf', 'serf', { keys, join: ['go'] })
      await lab.waitForMembers(['go', 'serf', 'we'])
      // Encrypted pings are acknowledged: no member is declared dead for several probe rounds.
      await lab.expectStable(5, 0)
      const from = performance.now()
      await carillon.stop()
      await lab.waitForDeparture('we', from, [go, serf])
    })
  }

  it.concurrent('tries secondary keys for decryption', async () => {
    await using lab = await GossipLab.build('secondary', ['we', 'go'])
    const [first, second] = [newKey(32), newKey(16)]
    await lab.start('carillon', 'we', { keys: [first, second] })
    await lab.start('go', 'go', { keys: [second, first], join: ['we'] })
    await lab.waitForMembers(['go', 'we'])
    await lab.expectStable(4, 0)
  })

  it.concurrent('rotates keys without declaring a member dead', async () => {
    const names = ['we-1', 'we-2', 'go-1', 'go-2']
    await using lab = await GossipLab.build('rotate', [...names, 'late'])
    const [old, fresh] = [newKey(32), newKey(32)]
    const keys = [old]
    const peers = [
      await lab.start('embedded', 'we-1', { keys }),
      await lab.start('embedded', 'we-2', { keys, join: ['we-1'] }),
      await lab.start('go', 'go-1', { keys, join: ['we-1'] }),
      await lab.start('go', 'go-2', { keys, join: ['we-1'] }),
    ]
    await lab.waitForMembers(names)
    for (const [how, key] of [
      ['add', fresh],
      ['use', fresh],
      ['remove', old],
    ] as const) {
      for (const peer of peers) {
        await peer.request('key', how, key)
        await lab.expectStable(0.3, 0)
      }
      await lab.expectStable(1.5, 0)
    }
    await expectAllDecrypted(peers.slice(0, 2), peers.slice(2))
    // The old key has been removed everywhere, so a node that has only that key cannot join.
    const late = await lab.start('go', 'late', { keys, join: ['we-1', 'go-1'] })
    await late.waitForEvent('a failed join', entry => entry.event === 'joinFailed')
    expect([...late.alive()]).toEqual(['late'])
  })

  it.concurrent('rotates keys in two steps through a watched file without declaring a member dead', async () => {
    const names = ['we-1', 'we-2', 'go-1', 'go-2']
    await using lab = await GossipLab.build('key-file', [...names, 'late'])
    const [old, fresh] = [newKey(32), newKey(32)]
    const write = (...keys: readonly string[]): Promise<string> => {
      const lines = keys.map(key => `${Buffer.from(key, 'hex').toString('base64')}\n`)
      return lab.file('keys', lines.join(''))
    }
    const keyFile = await write(old)
    const ours = [
      await lab.start('embedded', 'we-1', { keyFile }),
      await lab.start('embedded', 'we-2', { keyFile, join: ['we-1'] }),
    ]
    const go = [
      await lab.start('go', 'go-1', { keys: [old], join: ['we-1'] }),
      await lab.start('go', 'go-2', { keys: [old], join: ['we-1'] }),
    ]
    await lab.waitForMembers(names)
    await write(old, fresh)
    for (const peer of go) await peer.request('key', 'add', fresh)
    await lab.expectStable(2.5, 0)
    await write(fresh, old)
    await lab.expectStable(1, 0)
    for (const peer of go) await peer.request('key', 'use', fresh)
    await lab.expectStable(1, 0)
    await write(fresh)
    for (const peer of go) await peer.request('key', 'remove', old)
    await lab.expectStable(4, 0)
    await expectAllDecrypted(ours, go)
    const late = await lab.start('go', 'late', { keys: [old], join: ['we-1', 'we-2'] })
    await late.waitForEvent('a failed join', entry => entry.event === 'joinFailed')
    expect([...late.alive()]).toEqual(['late'])
  })

  it.concurrent('derives the same key from a MetalLB Secret as a MetalLB speaker', async () => {
    await using lab = await GossipLab.build('metallb', ['we', 'go'])
    // MetalLB's controller generates 16 random bytes in base64, without padding.
    const secret = randomBytes(16).toString('base64').replaceAll('=', '')
    const filling = createHash('sha256').update('').digest()
    const key = Buffer.concat([Buffer.from(secret), filling])
      .subarray(0, 32)
      .toString('hex')
    await lab.start('embedded', 'we', { secret })
    await lab.start('go', 'go', { keys: [key], bare: true, join: ['we'] })
    await lab.waitForMembers(['go', 'we'])
    await lab.expectStable(3, 0)
  })

  it.concurrent('rejects peers with a wrong key or no key in both directions, and counts drops by cause', async () => {
    await using lab = await GossipLab.build('refused', [
      'we',
      'go',
      'wrong-go',
      'plain-go',
      'wrong-we',
      'plain-we',
    ])
    const keys = [newKey(32)]
    const wrong = { keys: [newKey(32)], join: ['we', 'go'] }
    const plain = { keys: [], join: ['we', 'go'] }
    const carillon = await lab.start('embedded', 'we', { keys })
    const go = await lab.start('go', 'go', { keys, join: ['we'] })
    await lab.waitForMembers(['go', 'we'])
    const outsiders = [
      await lab.start('go', 'wrong-go', wrong),
      await lab.start('go', 'plain-go', plain),
      await lab.start('embedded', 'wrong-we', wrong),
      await lab.start('embedded', 'plain-we', plain),
    ]
    await lab.expectStable(3, 0)
    for (const peer of outsiders) expect([...peer.alive()]).toEqual([peer.name])
    for (const peer of [carillon, go]) expect([...peer.alive()].sort()).toEqual(['go', 'we'])
    const refused = await carillon.request<Readonly<Record<string, number>>>('refused')
    expect(go.log).toMatch(decryptionFailure)
    expect(refused.noKeyFits).toBeGreaterThanOrEqual(2)
    expect(refused.plaintextRefused).toBeGreaterThanOrEqual(2)
    expect(Object.keys(refused).sort()).toEqual(['noKeyFits', 'plaintextRefused'])
  })

  it.concurrent('rejects and counts peers with a different or missing cluster label', async () => {
    await using lab = await GossipLab.build('label', ['we-1', 'we-2', 'other', 'go'])
    const carillon = await lab.start('embedded', 'we-1', { label: 'bells' })
    await lab.start('embedded', 'we-2', { label: 'bells', join: ['we-1'] })
    const inside = lab.running
    await lab.waitForMembers(['we-1', 'we-2'])
    const outsiders = [
      await lab.start('embedded', 'other', { label: 'whistles', join: ['we-1', 'we-2'] }),
      await lab.start('go', 'go', { join: ['we-1', 'we-2'] }),
    ]
    await lab.expectStable(2, 0)
    await lab.waitForMembers(['we-1', 'we-2'], inside)
    for (const peer of outsiders) expect([...peer.alive()]).toEqual([peer.name])
    const refused = await carillon.request<Readonly<Record<string, number>>>('refused')
    expect(Object.keys(refused)).toEqual(['wrongLabel'])
    expect(refused.wrongLabel).toBeGreaterThanOrEqual(2)
  })
})
