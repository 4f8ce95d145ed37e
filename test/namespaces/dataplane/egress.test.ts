import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import {
  buildEgressCluster,
  daemonSetName,
  nodes,
  outside,
  port,
  program,
  sourceSeen,
  vip4,
  waitForEgress,
} from '../../support/lab/egress-cluster.ts'
import { type KubeLab, system } from '../../support/lab/kube-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'

describeLab('egress IP', ['kubectl', 'nft', 'iptables'], () => {
  let lab: KubeLab

  const seen = (pod: string, to: string, size?: number, protocol?: string): Promise<string> =>
    sourceSeen(lab, pod, to, size, protocol)

  beforeAll(async () => {
    lab = await buildEgressCluster('fast')
    // Wrap nft, so that a file `slow-<namespace>` delays rule updates on that node.
    const { folder } = lab.speakers
    const nft = `#!/bin/sh\n[ -e "${folder}/slow-$(ip netns identify)" ] && sleep 0.5\nexec /usr/sbin/nft "$@"\n`
    await writeFile(`${folder}/nft`, nft, { mode: 0o755 })
    vi.stubEnv('PATH', `${folder}:${process.env.PATH}`)
    for (const name of nodes) lab.speaker(name, '--egress')
    await waitForEgress(lab)
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('"carillon doctor" reports no problem', async () => {
    const name = await owner()
    await expectSilentDoctor(lab.speakers, name, ...lab.doctorFlags(name))
  })

  /** Makes a Pod open a connection every 20 ms. Resolves after the first response. */
  const connecting = async (pod: string) => {
    const args = [program('source-client'), outside[0] as string, String(port), '10', '100000']
    const client = lab.speakers.net.spawn(pod, process.execPath, args)
    let printed = ''
    client.stdout?.on('data', piece => {
      printed += piece
    })
    await eventually('the first connection of the Pod', () => printed.includes(vip4) || undefined)
    return { printed: () => printed, end: () => client.kill() }
  }
  /** The distinct results of connections that a Pod opens every 20 ms during `action` and until 50 more have succeeded. */
  const during = async (pod: string, action: () => Promise<unknown>): Promise<readonly string[]> => {
    const { printed, end } = await connecting(pod)
    await action()
    const from = printed().length
    await eventually(
      'connections to succeed again',
      () => printed().slice(from).split(vip4).length > 50 || undefined,
    )
    end()
    return [
      ...new Set(
        printed()
          .trim()
          .split('\n')
          .map(line => line.replace(/^\d+ /, '')),
      ),
    ].sort()
  }
  /** Milliseconds for which a Pod's connections fail or have the wrong source IP, at a resolution of 20 ms. */
  const failingFor = async (pod: string, action: () => Promise<unknown>): Promise<number> => {
    const { printed, end } = await connecting(pod)
    await action()
    await pause(3000)
    end()
    const lines = printed().trim().split('\n')
    expect(lines.at(-1)).toContain(vip4)
    return 20 * lines.filter(line => !line.endsWith(`${vip4} 10`)).length
  }
  const owner = async (): Promise<(typeof nodes)[number]> => {
    const [first] = await eventually('exactly one node to answer', async () => {
      const found = await lab.answering(vip4)
      return found.length === 1 ? found : undefined
    })
    return first as (typeof nodes)[number]
  }
  const other = (than: string): string => nodes.find(name => name !== than) as string

  it('follows a failover: no connection has another source IP, and connections recover', async () => {
    // Disconnect the owner, then reconnect it.
    const first = await owner()
    const seenByCut = await during(`pod-${other(first)}`, () => lab.speakers.disconnect(first))
    expect(seenByCut.filter(result => result !== `${vip4} 10` && result !== 'none')).toEqual([])
    await lab.speakers.reconnect(first)

    // Exclude the owner from load balancing, then include it again.
    const drained = await owner()
    const label = 'node.kubernetes.io/exclude-from-external-load-balancers'
    const seenByDrain = await during(`pod-${other(drained)}`, () =>
      lab.kubectl('label', 'node', drained, `${label}=`),
    )
    expect(seenByDrain.filter(result => result !== `${vip4} 10` && result !== 'none')).toEqual([])
    expect(await owner()).not.toBe(drained)
    await lab.kubectl('label', 'node', drained, `${label}-`)

    // Restart the owner's speaker, first gracefully and then by SIGKILL.
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      const now = await owner()
      const seenBySignal = await during(`pod-${other(now)}`, async () => {
        await lab.end(now, signal)
        lab.speaker(now, '--egress')
      })
      expect(seenBySignal.filter(result => result !== `${vip4} 10` && result !== 'none')).toEqual([])
      // A speaker that is still starting would not restore kernel state in the next test.
      await eventually('the restarted speaker to leave hold-down', async () => {
        const { code, stdout } = await lab.speakers.net.exec(now, process.execPath, [bin, 'status', '--json'])
        if (code !== 0) return undefined
        const members: readonly { liveness: string }[] = JSON.parse(stdout).members
        const isComplete = members.filter(({ liveness }) => liveness === 'alive').length === nodes.length
        return (isComplete && !JSON.stringify(members).includes('heldDown')) || undefined
      })
    }
  })

  it('recovers within a second after other programs remove its kernel state, and names them in the status', async () => {
    const { net } = lab.speakers
    const node = other(await owner())
    const networkd = fileURLToPath(new URL('../../support/programs/networkd.sh', import.meta.url))
    const removals: Readonly<Record<string, string>> = {
      'a restart of systemd-networkd': `unshare -m sh ${networkd}`,
      // A firewall restart flushes the ruleset and restores only its own rules.
      'a restart of the firewall':
        'saved=$(iptables-save); saved6=$(ip6tables-save); nft flush ruleset; echo "$saved" | iptables-restore; echo "$saved6" | ip6tables-restore',
      'a removed interface': 'ip link del carillon0',
      'the settings of udev for a new interface': 'sysctl -qw net.ipv4.conf.carillon0.rp_filter=1',
    }
    for (const [what, line] of Object.entries(removals)) {
      const ms = await failingFor(`pod-${node}`, () => net.exec(node, 'sh', ['-c', line]))
      expect(ms, what).toBeLessThan(1000)
    }
    const { stdout } = await net.exec(node, process.execPath, [bin, 'status', '--json'])
    const { restored } = JSON.parse(stdout) as { restored: { what: string; by?: string }[] }
    expect(restored.map(({ by }) => by)).toEqual(expect.arrayContaining(['systemd-networkd', 'nft']))
  })

  it('honours source-based policy routing for the egress IP', async () => {
    const { net } = lab.speakers
    const far = '198.51.100.9'
    await net.ipIn('client', 'addr', 'add', `${far}/32`, 'dev', 'lo')
    for (const name of nodes) {
      // This default gateway does not exist.
      await net.ipIn(name, 'route', 'replace', 'default', 'via', '10.77.0.250')
      await net.ipIn(name, 'route', 'replace', 'default', 'via', outside[0] as string, 'table', '100')
      await net.ipIn(name, 'rule', 'add', 'from', '10.77.0.96/27', 'lookup', '100')
    }
    const pods = nodes.map(name => `pod-${name}`)
    for (const pod of pods)
      await eventually(
        `${pod} to reach ${far}`,
        async () => (await seen(pod, far)) === `${vip4} 10` || undefined,
      )
    for (const name of nodes) {
      await net.ipIn(name, 'rule', 'del', 'lookup', '100')
      await net.ipIn(name, 'route', 'del', 'default')
    }
  })

  it('preserves the packet marks of CNI plugins', async () => {
    const { net } = lab.speakers
    // Calico sets this mark on Pod packets that its eBPF programs have seen.
    const bit = '0x1000000/0x1000000'
    const rules = [
      ['-t', 'mangle', 'PREROUTING', '-i', 'br0', '-j', 'MARK', '--set-xmark', bit],
      ['-t', 'filter', 'FORWARD', '-i', 'br0', '-m', 'mark', '!', '--mark', bit, '-j', 'DROP'],
    ] as const
    const change = async (how: '-A' | '-D'): Promise<void> => {
      for (const name of nodes)
        for (const [table, of, chain, ...rule] of rules)
          await net.exec(name, 'iptables', [table, of, how, chain, ...rule])
    }
    await change('-A')
    for (const name of nodes) expect(await seen(`pod-${name}`, outside[0] as string)).toBe(`${vip4} 10`)
    await change('-D')
  })

  it('does not SNAT traffic within the cluster or replies of Pods to their clients', async () => {
    const [a, b] = ['pod-node-a', 'pod-node-b']
    const server = lab.speakers.net.spawn(b as string, process.execPath, [
      program('source-server'),
      String(port),
    ])
    if (server.stdout) await once(server.stdout, 'data')
    expect(await seen(a as string, '10.244.1.5')).toBe('10.244.0.5 10')
    const { net } = lab.speakers
    await net.ipIn('client', 'route', 'add', '10.244.1.0/24', 'via', lab.addressOf('node-b'))
    expect(await seen('client', '10.244.1.5')).toBe('10.77.0.1 10')
  })

  it('"carillon doctor" suggests a working rule when the firewall of the owner drops forwarded egress traffic', async () => {
    const name = await owner()
    const pod = `pod-${other(name)}`
    const { net } = lab.speakers
    const found = async (): Promise<string | undefined> => {
      const args = [bin, 'doctor', '--json', '--gossip-bind', `${lab.addressOf(name)}:7946`]
      const { stdout } = await net.exec(name, process.execPath, args).catch(error => error)
      const { findings } = JSON.parse(stdout) as {
        findings: { subject: string; result: string; advice: string }[]
      }
      return findings.find(finding => finding.subject === 'egress' && finding.result === 'warning')?.advice
    }
    await net.exec(name, 'iptables', ['-P', 'FORWARD', 'DROP'])
    expect(await seen(pod, outside[0] as string)).toBe('none')
    const advice = await found()
    const [line = ''] = /iptables [^,]*/.exec(advice ?? '') ?? []
    await net.exec(name, 'sh', ['-c', line])
    expect(await found()).toBeUndefined()
    expect(await seen(pod, outside[0] as string)).toBe(`${vip4} 10`)
    await net.exec(name, 'iptables', ['-P', 'FORWARD', 'ACCEPT'])
  })

  it('accepts tunnel packets only from cluster nodes', async () => {
    const { net } = lab.speakers
    const node = 'node-b'
    const { stdout } = await net.exec(node, 'cat', ['/sys/class/net/carillon0/address'])
    const tunnel = ['id', '7946', 'dstport', '7948', 'remote', lab.addressOf(node)]
    await net.ipIn('client', 'link', 'add', 'forged', 'type', 'vxlan', ...tunnel)
    await net.ipIn('client', 'link', 'set', 'forged', 'up')
    await net.ipIn('client', 'neigh', 'add', '10.244.1.5', 'lladdr', stdout.trim(), 'dev', 'forged')
    await net.ipIn('client', 'route', 'replace', '10.244.1.5', 'dev', 'forged', 'src', '10.77.0.1')
    // The `arriving` chain alone rejects this host, whose inner source is not a Pod address.
    const [open, openToAll] = ['leaving', 'arriving'].map(name => `flush chain inet carillon-egress ${name}`)
    await net.exec(node, 'nft', [open as string])
    expect(await seen('client', '10.244.1.5')).toBe('none')
    await net.exec(node, 'nft', [`${open}; ${openToAll}`])
    expect(await seen('client', '10.244.1.5')).toBe('10.77.0.1 10')
  })

  it('reports when Pod traffic bypasses its rules, as with a CNI plugin that skips netfilter', async () => {
    const because = async (name: string): Promise<string | undefined> => {
      const { stdout } = await lab.speakers.net.exec(name, process.execPath, [bin, 'status', '--json'])
      return (JSON.parse(stdout) as { egress: { because?: string }[] }).egress[0]?.because
    }
    const [passing, usual] = ['node-a', 'node-b']
    for (const name of [passing, usual] as const) {
      await lab.end(name)
      lab.speaker(name, '--egress')
    }
    const talk = async (pod: string): Promise<void> => {
      for (const to of outside) await seen(pod, to)
    }
    // Imitate Cilium's `bpf_redirect_neigh`: Pod packets leave the node before they reach netfilter's IP
    // hooks.
    const onNode = async (line: string): Promise<string> =>
      (await lab.speakers.net.exec(passing, 'nft', [line])).stdout
    const { stdout: ports } = await lab.speakers.net.exec(passing, 'ls', ['/sys/class/net/br0/brif'])
    await onNode(
      [
        'add table netdev bypass',
        `add chain netdev bypass pods { type filter hook ingress device ${ports.trim()} priority 0; }`,
        ...[
          'ip saddr 10.244.0.5 counter fwd ip to 10.77.0.1',
          'ip6 saddr fd44:0::5 counter fwd ip6 to fd77::1',
        ].map(rule => `add rule netdev bypass pods ${rule} device eth0`),
      ].join('; '),
    )
    await eventually('the bypassing node to report the problem', async () => {
      await Promise.all([talk(`pod-${usual}`), talk(`pod-${passing}`)])
      return (await because(passing).catch(() => ''))?.includes('no packet of 10.244.0.5') || undefined
    })
    expect(await because(usual)).toBeUndefined()
    expect(await onNode('list table netdev bypass')).toMatch(/packets [1-9].*fwd ip to/)
    await onNode('delete table netdev bypass')
    await eventually('the report to clear', async () => {
      await talk(`pod-${passing}`)
      return (await because(passing)) === undefined || undefined
    })
  })

  it('removes its rules and tunnel when no Service uses an egress IP', async () => {
    await lab.kubectl('annotate', 'service', 'mail', '-n', 'default', 'carillon.io/egress-')
    const { net } = lab.speakers
    for (const name of nodes)
      await eventually(`${name} to remove its egress rules`, async () => {
        const found = await net.exec(name, 'sh', ['-c', 'nft list tables; ip link; ip rule; ip -6 rule'])
        return !/inet carillon|carillon0|fwmark/.test(found.stdout) || undefined
      })
    expect(await seen('pod-node-a', outside[0] as string)).toBe(`${lab.addressOf('node-a')} 10`)
  })

  it('loses no connection that is opened before all nodes have the rules', async () => {
    const { net, folder } = lab.speakers
    const name = await owner()
    await writeFile(`${folder}/slow-${net.namespace(name)}`, '')
    await lab.kubectl('annotate', 'service', 'mail', '-n', 'default', 'carillon.io/egress=true')
    const script = `require('node:net').connect({ host: '${outside[0]}', port: ${port} }, function () { this.end('0123456789') }).pipe(process.stdout)`
    const early = Array.from({ length: 20 }, async (_, i) => {
      await pause(50 * i)
      return (await net.exec(`pod-${other(name)}`, 'timeout', ['10', process.execPath, '-e', script])).stdout
    })
    const sources = [...new Set(await Promise.all(early))]
    const own = `${lab.addressOf(other(name))} 10`
    expect(sources.filter(result => result !== own)).toEqual([`${vip4} 10`])
  })

  it('works on hosts without IPv6', async () => {
    const { net } = lab.speakers
    for (const name of nodes) {
      await lab.end(name, 'SIGTERM')
      await net.sysctl(name, { 'net.ipv6.conf.all.disable_ipv6': 1 })
      await net.ipIn(name, 'link', 'del', 'carillon0')
      lab.speaker(name, '--egress')
    }
    for (const name of nodes)
      await eventually(
        `${name} to use the egress IP ${vip4}`,
        async () => (await seen(`pod-${name}`, outside[0] as string)) === `${vip4} 10` || undefined,
      )
  })

  it('does not delay the handover at shutdown while the API server is unresponsive', async () => {
    const { net } = lab.speakers
    const name = await owner()
    const moves = (): number =>
      nodes.reduce((sum, node) => sum + lab.log(node).split(/"takes":[1-9]/).length, 0)
    const before = moves()
    await net.exec('client', 'nft', [
      'add table inet silent; add chain inet silent in { type filter hook input priority 0; }; add rule inet silent in meta l4proto tcp drop',
    ])
    let hasEnded = false
    const ended = lab.end(name).then(() => {
      hasEnded = true
    })
    await eventually('another node to take over the VIP', () => moves() > before || undefined)
    // The speaker is still waiting to learn from the API server whether its DaemonSet was deleted.
    expect(hasEnded).toBe(false)
    await ended
    await net.exec('client', 'nft', ['delete table inet silent'])
    lab.speaker(name, '--egress')
    await owner()
  })

  it('keeps its kernel state across a speaker restart, and removes it when the DaemonSet is deleted', async () => {
    const name = other(await owner())
    const traces = async (): Promise<readonly string[]> => {
      const { stdout } = await lab.speakers.net.exec(name, 'sh', ['-c', 'nft list tables; ip link; ip rule'])
      return stdout.match(/inet carillon-egress|carillon0|fwmark/g) ?? []
    }
    await lab.end(name)
    expect(await traces()).toEqual(expect.arrayContaining(['inet carillon-egress', 'carillon0', 'fwmark']))
    lab.speaker(name, '--egress')
    await eventually('the speaker to start', () => lab.log(name).includes('speaker running') || undefined)
    await lab.kubectl('-n', system, 'delete', 'daemonset', daemonSetName)
    await lab.end(name)
    expect(await traces()).toEqual([])
  })
})
