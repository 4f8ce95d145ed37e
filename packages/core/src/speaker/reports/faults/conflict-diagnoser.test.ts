import type { Member } from '@carillon/runtime'
import { MemoryMembership, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { operatorMessages } from '../../messages.ts'
import { ConflictDiagnoser } from './conflict-diagnoser.ts'

const vip = '192.168.1.240'
const macs: Readonly<Record<string, string>> = {
  '192.168.1.1': '02:00:00:00:00:01',
  '192.168.1.2': '02:00:00:00:00:02',
  '192.168.1.3': '02:00:00:00:00:03',
}

/** Members at 192.168.1.1, .2 and so on. */
class Members extends MemoryMembership {
  refusal: string | undefined
  sameAddress: readonly string[] = []

  override members(): readonly Member[] {
    return super.members().map((member, i) => ({ ...member, address: `192.168.1.${i + 1}:7946` }))
  }

  unanswered(): readonly string[] {
    return ['192.168.1.3:7946', 'host.example:7946']
  }

  refusalOf(address: string): string | undefined {
    return address === '192.168.1.2' ? this.refusal : undefined
  }
}

function node() {
  const membership = new Members('a', 'b')
  const probed: string[] = []
  const diagnoser = new ConflictDiagnoser({
    messages: operatorMessages(true),
    originOf: () => 'the pool',
    node: 'a',
    membership,
    resolve: async ({ address }) => {
      probed.push(address)
      return [{ mac: macs[address] ?? '', interface: 'eth0' }]
    },
  })
  const diagnose = async (mac: string | undefined, isLeft = false) =>
    diagnoser.diagnose({ address: vip, interface: 'eth0', mac: mac ?? '', isLeft }, 'a')
  return { membership, say: diagnose, asked: probed }
}

describe('ConflictDiagnoser', () => {
  it('identifies an unreachable member, even after gossip has forgotten it, and blames the port', async () => {
    const { membership, say: diagnose } = node()
    for (const forget of [() => membership.mark('b', 'dead'), () => membership.become('a')]) {
      forget()
      const { on, message, advice } = await diagnose(macs['192.168.1.2'])
      expect([on, message]).toEqual([
        'b',
        `${vip} is announced by "a" and by "b", which has no gossip connection with a`,
      ])
      expect(advice).toContain('open port 7946 between 192.168.1.2 and a, for UDP and TCP')
    }
  })

  it('identifies a member that no longer replies by the MAC address that it had when it joined', async () => {
    const membership = new Members('a')
    const mac = '02:00:00:00:00:02'
    const diagnoser = new ConflictDiagnoser({
      messages: operatorMessages(true),
      originOf: () => 'the pool',
      node: 'a',
      membership,
      resolve: async () => [],
      neighbours: async () => [{ link: 2, address: '192.168.1.2', state: 'reachable', mac }],
    })
    membership.become('a', 'b')
    await settle()
    membership.mark('b', 'dead')
    expect(await diagnoser.diagnose({ address: vip, interface: 'eth0', mac }, 'a')).toMatchObject({ on: 'b' })
  })

  it('reports that an isolated node defers to the host that holds the address', async () => {
    const { membership, say: diagnose } = node()
    expect(await diagnose('02:00:00:00:00:99')).not.toHaveProperty('leftTo')
    membership.become('a')
    expect(await diagnose(macs['192.168.1.2'], true)).toMatchObject({
      leftTo: 'b',
      message: expect.stringContaining(`${vip} is held by "b", which has no gossip connection with a`),
    })
    expect(await diagnose('02:00:00:00:00:99', true)).toMatchObject({ leftTo: '02:00:00:00:00:99' })
  })

  it('looks up a device once, regardless of its number of addresses', async () => {
    const { say: diagnose, asked: probed } = node()
    await Promise.all(Array.from({ length: 1000 }, () => diagnose(macs['192.168.1.2'])))
    await diagnose(macs['192.168.1.2'])
    expect(probed).toEqual(['192.168.1.2', '192.168.1.3'])
  })

  it('sends no probes for a known MAC address, even after the membership has changed', async () => {
    const { membership, say: diagnose, asked: probed } = node()
    await diagnose(macs['192.168.1.2'])
    membership.mark('b', 'dead')
    expect(await diagnose(macs['192.168.1.2'])).toMatchObject({ on: 'b' })
    expect(probed).toEqual(['192.168.1.2', '192.168.1.3'])
  })

  it('reaches every host of a large cluster in successive lookups', async () => {
    const membership = new Members(...Array.from({ length: 60 }, (_, i) => `n${i + 10}`))
    const diagnoser = new ConflictDiagnoser({
      messages: operatorMessages(true),
      originOf: () => 'the pool',
      node: 'n10',
      membership,
      resolve: async ({ address }) => [{ mac: `mac of ${address}`, interface: 'eth0' }],
    })
    const conflict = { address: vip, interface: 'eth0', mac: 'mac of 192.168.1.60' }
    expect(await diagnoser.diagnose(conflict, 'n10')).not.toHaveProperty('on')
    expect(await diagnoser.diagnose(conflict, 'n10')).toMatchObject({ on: 'n69' })
  })

  it('blames the gossip key if gossip rejects the messages of the host', async () => {
    const { membership, say: diagnose } = node()
    membership.mark('b', 'dead')
    membership.refusal = 'noKeyFits'
    expect(await diagnose(macs['192.168.1.2'])).toMatchObject({
      message: expect.stringContaining('uses different gossip keys'),
      advice: 'use the same --gossip-key-file on both hosts',
    })
  })

  it('identifies an alive member with a different election, and a seed that never responded', async () => {
    const { say: diagnose } = node()
    expect((await diagnose(macs['192.168.1.2'])).message).toContain('"b", which elects different owners')
    expect(await diagnose(macs['192.168.1.3'])).toMatchObject({ on: '192.168.1.3' })
  })

  it('suspects a node that registered with the same IP', async () => {
    const { membership, say: diagnose } = node()
    membership.sameAddress = ['c']
    const { message, advice } = await diagnose('02:00:00:00:00:99')
    expect(message).toContain('"a" and "c" registered with the same IP and cannot reach each other')
    expect(advice).toContain('--node-ip')
  })

  it('reports a foreign device if no host has the MAC address', async () => {
    const { say: diagnose } = node()
    const { on, advice } = await diagnose('02:00:00:00:00:99')
    expect([on, advice]).toEqual([undefined, 'remove the address from that device or from the pool'])
  })

  const gossipFirst =
    'if that device is an unreachable node, restore gossip with that node; otherwise remove the address from that device or from the pool'

  it('advises restoring gossip while an unknown MAC address may belong to an unreachable peer', async () => {
    const { membership, say: diagnose } = node()
    membership.mark('b', 'dead')
    expect((await diagnose('02:00:00:00:00:99')).advice).toBe(gossipFirst)

    membership.mark('b', 'alive')
    expect((await diagnose('02:00:00:00:00:99')).advice).toMatch(/^remove the address/)
  })

  it('advises restoring gossip if an isolated node defers to an unknown MAC address', async () => {
    const { membership, say: diagnose } = node()
    membership.become('a')
    expect((await diagnose('02:00:00:00:00:99', true)).advice).toBe(gossipFirst)
  })
})
