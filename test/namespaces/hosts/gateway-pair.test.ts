// The firewall pair of the keepalived guide, with NAT and one public IP. bench/gateway.ts measures the times.
import { setTimeout as pause } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { type Firewall, firewalls, GatewayLab } from '../../support/lab/gateway-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import type { UdpProbes } from '../../support/lab/udp-probes.ts'

/** Longer than the detection of a dead port, and than the lifetime of a VIP on its interface. */
const observationMs = 15_000

const waitForTraffic = (client: UdpProbes, since = Date.now()): Promise<number> =>
  eventually('traffic through the pair', () => client.firstReplyAt(since), { withinMs: 30_000 })

async function startClient(lab: GatewayLab, host: string): Promise<UdpProbes> {
  const client = await lab.addClient(host)
  client.start()
  await waitForTraffic(client)
  return client
}

const rolesOf = (lab: GatewayLab): Promise<readonly (readonly string[])[]> =>
  Promise.all(firewalls.map(firewall => lab.roles(firewall)))

/** The move hook runs about a second after the VIPs start to work. */
const waitForInitialRoles = (lab: GatewayLab): Promise<readonly (readonly string[])[]> =>
  eventually(
    'the move hook of fw-a',
    () => rolesOf(lab),
    ([preferred]) => preferred?.at(-1) === 'master',
  )

/**
 * Asserts that `owner` holds both VIPs throughout the observation, and that its peer does not.
 *
 * @param isPeerIsolated an isolated node has a VIP in its kernel while it probes for it, so only `owner` is checked
 */
async function expectStableOwner(lab: GatewayLab, owner: Firewall, isPeerIsolated = false): Promise<void> {
  const holders = isPeerIsolated ? expect.arrayContaining([owner]) : [owner]
  const endAt = Date.now() + observationMs
  while (Date.now() < endAt) {
    expect(await lab.holders()).toEqual({ lan: holders, wan: holders })
    await pause(250)
  }
}

describeLab('a gateway pair without WAN IPs of its own', ['curl', 'nft'], () => {
  describe.each([4, 6] as const)('with IPv%i', family => {
    it.each([
      { port: 'wan', gossip: 'the LAN', hasSyncLink: false },
      { port: 'lan', gossip: 'a sync link', hasSyncLink: true },
    ] as const)(
      "moves the whole group while the owner's $port port drops frames, with gossip on $gossip",
      async ({ port, hasSyncLink }) => {
        await using lab = await GatewayLab.build({ family, hasSyncLink })
        const client = await startClient(lab, 'client')

        await lab.setPort('fw-a', port, 'dead')
        await lab.waitForOwner('fw-b')
        const recoveredAt = await waitForTraffic(client)
        await expectStableOwner(lab, 'fw-b')
        expect(await client.lost(recoveredAt, Date.now())).toEqual([])
        await startClient(lab, 'new-client')
        expect((await rolesOf(lab)).map(roles => roles.at(-1))).toEqual(['backup', 'master'])
      },
    )

    it.each(['lan', 'wan'] as const)(
      "loses no traffic while the standby's %s port drops frames",
      async port => {
        await using lab = await GatewayLab.build({ family })
        const client = await startClient(lab, 'client')
        const roles = await waitForInitialRoles(lab)

        const faultAt = Date.now()
        await lab.setPort('fw-b', port, 'dead')
        await expectStableOwner(lab, 'fw-a', port === 'lan')
        await lab.setPort('fw-b', port, 'working')
        await lab.waitForStandby()
        expect(await client.lost(faultAt, Date.now())).toEqual([])
        expect(await rolesOf(lab)).toEqual(roles)
      },
    )

    it('moves nothing while the upstream router is silent, or when it returns', async () => {
      await using lab = await GatewayLab.build({ family })
      const client = await startClient(lab, 'client')
      const roles = await waitForInitialRoles(lab)

      await lab.disconnect('router')
      await expectStableOwner(lab, 'fw-a')

      // A restarted router has no neighbour entries.
      await lab.net.ipIn('router', 'neighbour', 'flush', 'dev', 'eth0')
      await lab.reconnect('router')
      await waitForTraffic(client)
      await expectStableOwner(lab, 'fw-a')
      expect(await rolesOf(lab)).toEqual(roles)
    })
  })
})
