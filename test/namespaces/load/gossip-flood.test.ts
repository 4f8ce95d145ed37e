import { afterAll, beforeAll, expect, it } from 'vitest'
import type { CommandPeer } from '../../support/peers/command-peer.ts'
import { GossipLab } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'
import { transpiled } from '../../support/peers/transpiled.ts'

const members = ['a', 'b', 'c', 'd']
/** Only members without a key act on the packets of a non-member, which makes a flood most expensive. */
const options = { profile: 'fast', keys: [] }

describeInterop('gossip under a packet flood', () => {
  let lab: GossipLab
  let victim: CommandPeer

  beforeAll(async () => {
    lab = await GossipLab.build('flood', [...members, 'stranger'])
    victim = await lab.start('embedded', 'a', options)
    await Promise.all(members.slice(1).map(name => lab.start('embedded', name, { ...options, join: ['a'] })))
    await lab.waitForMembers(members)
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  /** UDP packets that the kernel dropped because the receive buffer was full. */
  const dropped = async (): Promise<number> => {
    const { stdout } = await lab.net.exec('a', 'cat', ['/proc/net/snmp'])
    const [names = [], values = []] = stdout
      .split('\n')
      .filter(line => line.startsWith('Udp:'))
      .map(line => line.split(' '))
    return Number(values[names.indexOf('RcvbufErrors')])
  }
  const unread = async (): Promise<number> =>
    ((await victim.request<Record<string, number>>('refused')).tooManyPackets ?? 0) + (await dropped())

  it.each(['pings', 'rumours'])(
    'drops thousands of 75,000 %s from a non-member unread, and declares no member dead',
    async kind => {
      const from = performance.now()
      const before = await unread()
      const args = [await transpiled('flood'), victim.address, '75000', kind]
      const { code, stderr } = await lab.net.exec('stranger', process.execPath, args)
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
      await lab.expectStable(1, from)
      expect((await unread()) - before).toBeGreaterThan(2000)
      await lab.waitForMembers(members)
    },
  )
})
