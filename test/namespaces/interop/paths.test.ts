import { expect, it } from 'vitest'
import { GossipLab } from '../../support/peers/gossip-lab.ts'
import { describeInterop } from '../../support/peers/needs.ts'

describeInterop('gossip transports', () => {
  it.concurrent('detects joins, leaves and failures over IPv6', async () => {
    await using lab = await GossipLab.build('six', ['we-1', 'we-2', 'go-1', 'go-2', 'serf'])
    const six = { family: 6, besideSerf: true, profile: 'lan' } as const
    const carillon = await lab.start('carillon', 'we-1', six)
    const go = await lab.start('go', 'go-1', { ...six, join: ['we-1'] })
    const leaver = await lab.start('carillon', 'we-2', { ...six, join: ['go-1'] })
    const victim = await lab.start('go', 'go-2', { ...six, join: ['we-2'] })
    const serf = await lab.start('serf', 'serf', { ...six, join: ['we-1'] })
    await lab.waitForMembers(['go-1', 'go-2', 'serf', 'we-1', 'we-2'])
    expect(carillon.events.find(entry => entry.name === 'go-1')?.address).toBe('[fd79::3]:7946')
    const from = performance.now()
    await leaver.stop()
    await lab.waitForDeparture('we-2', from, [carillon, go, serf])
    await victim.kill()
    await lab.waitForDeparture('go-2', from, [carillon, go, serf])
    await lab.waitForMembers(['go-1', 'serf', 'we-1'])
  })

  for (const profile of ['lan', 'fast']) {
    it.concurrent(`declares no member dead when UDP is blocked and only TCP passes: ${profile}`, async () => {
      const hosts = ['we-1', 'we-2', 'go-1', 'go-2']
      await using lab = await GossipLab.build(`tcp-${profile}`, hosts)
      await lab.start('carillon', 'we-1', { profile })
      const join = ['we-1']
      await lab.start('carillon', 'we-2', { profile, join })
      await lab.start('go', 'go-1', { join })
      await lab.start('go', 'go-2', { join })
      await lab.waitForMembers(hosts)
      await Promise.all(hosts.map(host => lab.dropInbound(host, 'meta l4proto udp')))
      await lab.expectStable(20)
    })
  }
})
