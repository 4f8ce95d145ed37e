import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { DsrLab, podAddress, port, resetWithinMs, type ServiceName, vips } from '../../support/lab/dsr-lab.ts'
import { type Flow, type FlowOptions, type FlowRequest, isPod, outcomesOf } from '../../support/lab/flows.ts'
import { describeLab } from '../../support/lab/needs.ts'

type Both<T> = Record<ServiceName, T>

describeLab('direct server return (DSR), compared with DNAT on the owner', ['nft', 'conntrack'], () => {
  let lab: DsrLab

  beforeAll(async () => {
    lab = await DsrLab.build('dsr-parity', 4)
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  const both = async <T>(work: (name: ServiceName) => Promise<T>): Promise<Both<T>> => {
    const [direct, plain] = await Promise.all([work('direct'), work('plain')])
    return { direct, plain }
  }
  const same = <T>(value: T): Both<T> => ({ direct: value, plain: value })

  /** Opens `count` flows in each family to each Service. They are closed when the test ends. */
  const open = (count: number, options: Partial<FlowOptions> = {}): Promise<Both<readonly Flow[]>> =>
    both(async name => {
      const opened = Object.values(vips[name]).map(to => lab.client.openMany(count, { to, port, ...options }))
      const flows = (await Promise.all(opened)).flat()
      onTestFinished(() => {
        for (const flow of flows) flow.close()
      })
      return flows
    })
  const outcomes = (flows: Both<readonly Flow[]>, request?: FlowRequest): Promise<Both<object>> =>
    both(name => outcomesOf(flows[name], request))

  /** Adds an nftables table to a host until the test ends. */
  async function filter(host: string, family: string, chain: string): Promise<void> {
    await lab.sh(host, `nft 'table ${family} filter { chain filter { ${chain}; }; }'`)
    onTestFinished(async () => void (await lab.sh(host, `nft delete table ${family} filter`)))
  }

  it('delivers any UDP payload on port 443, from any port, and fragments without ICMP', async () => {
    await lab.setPods(['2.1', '3.1'])
    const icmp = 'icmp type destination-unreachable drop; icmpv6 type packet-too-big drop'
    await filter('client', 'inet', `type filter hook forward priority 0; ${icmp}`)
    // The first bytes of QUIC (Initial and short header), WireGuard, OpenVPN, DTLS and STUN.
    const payloads = [0xc3, 0x43, 0x01, 0x38, 0x16, 0x00].map(byte => ({ byte, up: 100 }))
    for (const request of [...payloads, ...[1452, 1472, 2000, 8000].map(up => ({ up }))])
      for (const family of [4, 6] as const) {
        const answered = await both(async name => {
          const replies = await lab.client.sample(
            4,
            { to: vips[name][family], port, protocol: 'udp' },
            request,
          )
          return replies.filter(isPod).length
        })
        expect(answered, `IPv${family} ${JSON.stringify(request)}`).toEqual(same(4))
      }
    for (const { 4: to } of Object.values(vips)) {
      const fromTunnelPort = await lab.client.sample(1, { to, port, protocol: 'udp', localPort: 7948 })
      expect(fromTunnelPort.every(isPod), to).toBe(true)
    }
  })

  it('keeps TCP and UDP flows when Pods are added, with at most two tunnel packets for each packet', async () => {
    await lab.resetPods(['2.1'])
    const [tcp, udp] = [await open(30), await open(30, { protocol: 'udp' })]
    await lab.setPods(['1.1', '2.1', '3.1', '4.1'])
    const { sent, tunnelled } = await lab.countPackets(async () => {
      expect(await outcomes(tcp)).toEqual(same({ kept: 60 }))
      expect(await outcomes(udp)).toEqual(same({ kept: 60 }))
    })
    expect(tunnelled).toBeGreaterThan(sent)
    expect(tunnelled).toBeLessThanOrEqual(2 * sent)
    expect(await outcomes(udp, { up: 3000 })).toEqual(same({ kept: 60 }))
    const fresh = await lab.client.sample(80, { to: vips.direct[4], port, protocol: 'udp' })
    expect(new Set(fresh.map(({ result }) => result)).size, 'Pods of new UDP flows').toBe(4)
  })

  it('discovers the path MTU for connections whose bucket has moved', async () => {
    await lab.setPods(['2.1'])
    const flows = await open(8)
    await lab.setPods(['2.1', '3.1', '4.1'])
    await lab.sh('client', 'ip link set cni0 mtu 1300')
    onTestFinished(async () => void (await lab.sh('client', 'ip link set cni0 mtu 1500')))
    // One at a time, because the Pod remembers the path MTU for all connections of a client.
    for (const flow of [...flows.direct, ...flows.plain]) {
      await lab.sh('pods-n02', 'ip route flush cache; ip -6 route flush cache')
      expect(await outcomesOf([flow], { down: 20_000, timeoutMs: 10_000 })).toEqual({ kept: 1 })
    }
  })

  it('resets connections that no node knows, with at most two tunnel packets for each packet', async () => {
    await lab.resetPods(['2.1', '3.1'])
    const flows = await open(30)
    await lab.setPods(['2.1', '3.1', '4.1'])
    for (const host of lab.speakers.nodes) await lab.sh(host, 'conntrack -F')
    const { sent, tunnelled } = await lab.countPackets(async () => {
      expect(await outcomesOf(flows.direct, { timeoutMs: resetWithinMs })).toEqual({ reset: 60 })
    })
    expect(tunnelled).toBeLessThanOrEqual(2 * sent)
  })

  it('keeps connections while the only Pod is unready', async () => {
    await lab.setPods(['2.1'])
    const flows = await open(10)
    // No node announces a Service without ready Pods, so the router must keep its neighbour entries.
    const neighbours = (command: string): Promise<string> =>
      lab.sh(
        'client',
        `for vip in ${Object.values(vips).flatMap(Object.values).join(' ')}; do ip neighbour ${command}; done`,
      )
    await neighbours(`replace $vip dev eth0 lladdr ${await lab.speakers.mac('n01')} nud permanent`)
    onTestFinished(async () => void (await neighbours('del $vip dev eth0')))
    await lab.writePods([], ['2.1'])
    await eventually('the owner to stop sending new connections', () => lab.reasonOn('n01'))
    // Longer than the time for which a node claims its former buckets without having seen their connections.
    await pause(8000)
    expect(await outcomes(flows)).toEqual(same({ kept: 20 }))
    await lab.setPods(['2.1'])
    expect(await outcomes(flows)).toEqual(same({ kept: 20 }))
  })

  it('keeps connections that reuse the source port of a closed connection on another node', async () => {
    const from = (name: ServiceName): Promise<readonly Flow[]> =>
      Promise.all(
        Array.from({ length: 40 }, (_, i) =>
          lab.client.open({ to: vips[name][4], port, localPort: (name === 'direct' ? 20_000 : 21_000) + i }),
        ),
      )
    // A NAT gateway reuses ports at once, and with this setting conntrack accepts any sequence number.
    await lab.sh('far', 'sysctl -w net.ipv4.tcp_max_tw_buckets=0')
    onTestFinished(async () => void (await lab.sh('far', 'sysctl -w net.ipv4.tcp_max_tw_buckets=65536')))
    await lab.sh('n02', 'sysctl -w net.netfilter.nf_conntrack_tcp_be_liberal=1')
    await lab.setPods(['2.1'])
    for (const flow of Object.values(await both(from)).flat()) flow.close()
    await lab.setPods(['3.1'])
    const flows = await both(from)
    await eventually(
      'n02 to forget the closed connections',
      () => lab.sh('n02', `conntrack -L -p tcp -d ${vips.direct[4]}`),
      entries => !/sport=200\d\d /.test(entries),
      // The kernel would keep them for two minutes.
      { withinMs: 60_000 },
    )
    await lab.setPods(['2.1'], ['3.1'])
    expect(await outcomes(flows)).toEqual(same({ kept: 40 }))
    for (const flow of Object.values(flows).flat()) flow.close()
  })

  it('keeps connections when the annotation is removed or added', async () => {
    const pods = ['2.1', '3.1'] as const
    await lab.setPods(pods)
    const [tcp, udp] = [await open(15), await open(15, { protocol: 'udp' })]
    await lab.setServices({ direct: 'plain' })
    onTestFinished(() => lab.setServices())
    await lab.served('direct', pods, false)
    await lab.served('plain', pods, true)
    for (const waitMs of [0, 8000]) {
      await pause(waitMs)
      expect(await outcomes(tcp)).toEqual(same({ kept: 30 }))
      expect(await outcomes(udp)).toEqual(same({ kept: 30 }))
    }
    const fresh = await lab.client.sample(40, { to: vips.direct[4], port, protocol: 'udp' })
    expect(fresh.filter(isPod)).toHaveLength(40)
  })

  it('keeps sessionAffinity when Pods are added, and explains that DSR is not used', async () => {
    await lab.setPods(['2.1'])
    await lab.setServices({ spec: { sessionAffinity: 'ClientIP' } })
    onTestFinished(() => lab.setServices())
    await lab.served('direct', ['2.1'], false)
    // The rules for DSR are in another table, so their removal does not show that the rules which remember a client are loaded.
    await eventually(
      'the owner to have the rules for session affinity',
      () => lab.sh('n01', 'nft list table inet carillon'),
      rules => rules.includes('update @clients-'),
    )
    const podsOf = async (name: ServiceName): Promise<readonly string[]> => [
      ...new Set((await lab.client.sample(20, { to: vips[name][4], port })).map(({ result }) => result)),
    ]
    await both(podsOf)
    await lab.writePods(['2.1', '3.1', '3.2', '4.1', '4.2'])
    await eventually(
      'the owner to know the new Pods',
      () => lab.sh('n01', 'nft list table inet carillon'),
      rules => rules.includes(podAddress('4.2')),
    )
    expect(await both(podsOf)).toEqual(same([podAddress('2.1')]))
    const { stdout } = await lab.speakers.carillon('n01', 'explain', 'default/direct')
    expect(stdout).toMatch(/DSR is not used: .*sessionAffinity/s)
  })

  it('replies directly, and through the owner from a node behind an anti-spoofing filter', async () => {
    await lab.setPods(['2.1', '3.1'])
    const flows = await open(15)
    const spoofed = `ip saddr ${vips.direct[4]} counter; ip6 saddr ${vips.direct[6]} counter`
    const { port: link } = lab.speakers.port('n03')
    const hook = `type filter hook ingress device "${link}" priority 0`
    await filter('switch', 'netdev', `${hook}; meta l4proto != tcp accept; ${spoofed}`)
    await eventually(
      'n03 to reply directly in both families',
      async () => {
        await outcomes(flows)
        return lab.sh('switch', 'nft list table netdev filter')
      },
      counters => !counters.includes('packets 0 '),
    )
    const drop = (match: string): string => `nft insert rule netdev filter filter ${match} drop`
    await lab.sh('switch', `${drop(`ip saddr ${vips.direct[4]}`)}; ${drop(`ip6 saddr ${vips.direct[6]}`)}`)
    expect(await eventually('n03 to notice the filter', () => lab.reasonOn('n03'))).toContain(
      'through the node that holds the VIP',
    )
    await lab.served('direct', ['2.1', '3.1'], true)
    expect(await outcomes(flows, { down: 100_000 })).toEqual(same({ kept: 30 }))
    expect(await outcomes(await open(15, { protocol: 'udp' }))).toEqual(same({ kept: 30 }))
    expect(await lab.reasonOn('n02')).toBeUndefined()
  })

  it('does not use a node without a route to clients', async () => {
    const vip = `${vips.direct[4]}/32`
    await lab.sh('n04', `ip route add unreachable ${vip}`)
    onTestFinished(async () => void (await lab.sh('n04', `ip route del unreachable ${vip}`)))
    await lab.setPods(['3.1'])
    await lab.writePods(['3.1', '4.1'])
    expect(await eventually('n04 to notice the missing route', () => lab.reasonOn('n04'))).toContain(
      'no route',
    )
    await eventually(
      'new connections to avoid n04',
      () => lab.client.sample(30, { to: vips.direct[4], port }),
      replies => replies.every(({ result }) => result === podAddress('3.1')),
    )
  })

  it('resets the clients of the Pods on a failed owner, and keeps all others', async () => {
    await lab.resetPods(['1.1', '2.1', '3.1'])
    const flows = await lab.client.openMany(60, { to: vips.direct[4], port })
    const lost = flows.filter(({ first }) => first.result === podAddress('1.1'))
    const others = flows.filter(flow => !lost.includes(flow))
    await lab.speakers.disconnect('n01')
    expect(await outcomesOf(others)).toEqual({ kept: others.length })
    expect(await outcomesOf(lost, { timeoutMs: resetWithinMs })).toEqual({ reset: lost.length })
  })
})
