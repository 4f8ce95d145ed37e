// The nodes get only the interfaces by which Carillon recognizes a CNI plugin, so the traffic keeps working.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { buildEgressCluster, nodes, waitForEgress } from '../../support/lab/egress-cluster.ts'
import type { KubeLab } from '../../support/lab/kube-lab.ts'
import { describeLab } from '../../support/lab/needs.ts'

const node = 'node-b'
const ebpf = /Calico's eBPF data plane/

describeLab('the reports of a node with an eBPF data plane', ['kubectl', 'nft', 'iptables'], () => {
  let lab: KubeLab

  const output = async (...args: readonly string[]): Promise<string> =>
    (await lab.speakers.carillon(node, ...args)).stdout
  const explanation = (): Promise<string> => output('explain', 'default/mail')
  const annotate = (...annotations: readonly string[]): Promise<string> =>
    lab.kubectl('annotate', '-n', 'default', 'service', 'mail', ...annotations)
  const addLink = (name: string, peer: string): Promise<unknown> =>
    lab.speakers.net.ipIn(node, 'link', 'add', name, 'up', 'type', 'veth', 'peer', 'name', peer)

  /** The findings of `doctor` that match, each with its result. */
  async function findings(pattern: RegExp): Promise<readonly string[]> {
    const report = JSON.parse(await output('doctor', '--json', ...lab.doctorFlags(node)))
    const lines = report.findings.map(
      ({ result, message }: Record<string, string>) => `${result}: ${message}`,
    )
    return lines.filter((line: string) => pattern.test(line))
  }

  /** The reasons of the Warnings that name the data plane. */
  async function warnings(): Promise<readonly string[]> {
    const { items } = JSON.parse(await lab.kubectl('get', 'events', '-n', 'default', '-o', 'json'))
    const events: readonly Record<string, string>[] = items
    const matching = events.filter(({ type, message = '' }) => type === 'Warning' && ebpf.test(message))
    return matching.map(({ reason = '' }) => reason).sort()
  }

  beforeAll(async () => {
    lab = await buildEgressCluster('lan')
    for (const name of nodes) lab.speaker(name, '--egress', '--direct-return', 'annotated')
    await waitForEgress(lab)
    await annotate('carillon.io/direct-return=true')
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('with Cilium, only doctor warns, and only that the features are untested', async () => {
    expect(await findings(/Cilium|Calico/)).toEqual([])
    await addLink('cilium_host', 'cilium_net')

    expect(await findings(/Cilium|Calico/)).toEqual([
      expect.stringMatching(/^warning: default\/mail: DSR is untested with Cilium/),
      expect.stringMatching(/^warning: default\/mail: an egress IP is untested with Cilium/),
    ])
    expect(await explanation()).toContain('replaces 6 Pod IPs')
    expect(await output('status')).not.toMatch(/Cilium|eBPF/)
    await lab.speakers.net.ipIn(node, 'link', 'delete', 'cilium_host')
  })

  it("with Calico's, explain, status, doctor and the events name it, but there is no fault", async () => {
    await addLink('bpfin.cali', 'bpfout.cali')

    const explained = await eventually('explain to name the data plane', explanation, text => ebpf.test(text))
    expect(explained).toMatch(
      /^Connections DSR does not work with Calico's eBPF .* a failover breaks all connections$/m,
    )
    expect(explained).toMatch(
      /^Egress +its Pods use their node IPs as the source IP: egress IPs do not work with Calico's eBPF .* no egress rules/m,
    )
    expect(explained).not.toContain('replaces')
    expect((await output('status')).match(/^warning: default\/mail: .*eBPF/gm)).toHaveLength(2)
    expect(await findings(ebpf)).toEqual([
      expect.stringMatching(/^warning: egress IPs do not work/),
      expect.stringMatching(/^warning: DSR does not work/),
    ])
    await eventually('both events', warnings, reasons => `${reasons}` === 'dsrPathFailed,egressFailed', {
      withinMs: 10_000,
    })
    expect(JSON.parse(await output('status', '--json')).faults ?? []).toEqual([])
    expect((await lab.speakers.carillon(node, 'status', '--check')).code).toBe(0)
  })

  it('without a Service that uses either feature, nothing warns', async () => {
    await addLink('cilium_host', 'cilium_net')
    await annotate('carillon.io/direct-return-', 'carillon.io/egress-')

    await eventually('explain to omit the features', explanation, text => !ebpf.test(text))
    expect(await output('status')).not.toMatch(ebpf)
    expect(await findings(/Cilium|Calico/)).toEqual([])
  })
})
