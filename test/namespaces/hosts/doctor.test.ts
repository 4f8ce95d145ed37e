import { execPath } from 'node:process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const peer = `---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor }
spec: { myASN: 64512, peerASN: 64513, peerAddress: 10.77.0.13 }
`
const nodes = ['node-a', 'node-b', 'node-c']
const manifests = `${cluster(nodes, service('web', { addresses: [vip] }))}${peer}`

/** The output of `carillon doctor --json`. */
interface Report {
  readonly node: string
  readonly findings: readonly {
    readonly check: string
    readonly subject: string
    readonly result: string
    readonly message: string
    readonly advice: string | null
  }[]
}

describeLab('carillon doctor', ['nft', 'iptables', 'setpriv', 'python3'], () => {
  let lab: SpeakerLab
  let owner = ''

  /** Runs `carillon doctor` on a host. Returns the exit code and a lookup function for its findings. */
  const runDoctor = async (
    host: string,
    args: readonly string[] = [],
    through: readonly string[] = [],
  ): Promise<{ code: number; of: (check: string, subject?: string) => Report['findings'][number] }> => {
    const words = [...through, execPath, bin, 'doctor', '--json', ...args]
    const [command = '', ...rest] = words
    const { code, stdout, stderr } = await lab.net.exec(host, command, rest)
    if (stdout === '') throw new Error(stderr)
    const { findings } = JSON.parse(stdout) as Report
    const of = (check: string, subject = ''): Report['findings'][number] => {
      const found = findings.find(finding => finding.check === check && finding.subject === subject)
      if (!found) throw new Error(`no finding for ${check} ${subject}:\n${stdout}`)
      return found
    }
    return { code, of }
  }

  beforeAll(async () => {
    lab = await SpeakerLab.build('doctor', { nodes, manifests })
    await lab.start(
      ['node-a', 'node-b'],
      ['--garp-count', '1', '--gossip-join', '10.77.0.11', '--gossip-join', '10.77.0.12'],
    )
    owner = (await lab.waitForOwner('default/web', name => name === 'node-a' || name === 'node-b')) ?? ''
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('passes its checks on a healthy member of a running cluster', async () => {
    const { of } = await runDoctor(owner)
    const other = owner === 'node-a' ? '10.77.0.12' : '10.77.0.11'
    for (const way of ['UDP', 'TCP', 'back'])
      expect(of('gossip', `${other}:7946 ${way}`)).toMatchObject({ result: 'ok' })
    expect(of('gossip', '0.0.0.0:7946 UDP')).toMatchObject({
      result: 'ok',
      message: expect.stringMatching(/^held by .*carillon/),
    })
    expect(of('responders', vip)).toMatchObject({ result: 'ok', message: 'no other device answers for it' })
    expect(of('privileges', 'CAP_NET_RAW').result).toBe('ok')
    expect(of('kernel', 'packet sockets').result).toBe('ok')
    expect(of('strictARP').result).toBe('ok')
  })

  it('advises moving the Service when its IP is a node address, with or without a running speaker', async () => {
    const [known, unknown] = [
      await runDoctor('node-a', ['--address', '10.77.0.11']),
      await runDoctor('node-c', ['--address', '10.77.0.13']),
    ]
    expect(known.of('strictARP', '10.77.0.11')).toMatchObject({
      message: 'is the node IP of node-a',
      advice: expect.stringMatching(/^assign another address to the Service/),
    })
    expect(unknown.of('strictARP', '10.77.0.13').advice).toMatch(
      /^if it is this host's own IP, assign another address to the Service/,
    )
  })

  it('checks inbound gossip and identifies the ARP responder from a node without a speaker', async () => {
    const { of, code } = await runDoctor('node-c', [
      ...lab.keyFlags,
      '--gossip-join',
      '10.77.0.11',
      '--address',
      vip,
    ])
    expect(of('gossip', '10.77.0.11:7946 back')).toMatchObject({ result: 'ok' })
    expect(of('responders', vip)).toMatchObject({
      result: 'ok',
      message: `${await lab.mac(owner)} on eth0 answers`,
    })
    expect(code).toBe(0)
  })

  it('does not mistake an iptables rule for a blanket drop if nft lacks the extensions, as in the image', async () => {
    const rule = ['INPUT', '-m', 'conntrack', '--ctstate', 'INVALID', '-j', 'DROP']
    await lab.net.exec('node-c', 'iptables', ['-A', ...rule])
    const { of } = await runDoctor('node-c', [], ['env', 'XTABLES_LIBDIR=/nonexistent'])
    await lab.net.exec('node-c', 'iptables', ['-D', ...rule])
    expect(of('firewall', 'port 7946').result).toBe('ok')
    expect(of('firewall', 'iptables').result).toBe('skipped')
  })

  it('a speaker without a gossip key warns in its log and its status, and is ready', async () => {
    await using keyless = await SpeakerLab.build('keyless', { nodes: ['node-a'], manifests })
    await keyless.start(['node-a'], [], { isKeyless: true })
    await keyless.waitForOwner('default/web', name => name === 'node-a')
    expect(keyless.log('node-a')).toContain('gossip has no key')
    const stdout = expect.stringContaining('warning: gossip has no key')
    expect(await keyless.carillon('node-a', 'status')).toMatchObject({ code: 0, stdout })
    expect((await keyless.httpGet('node-a', '/readyz')).code).toBe(200)
  })

  describe('on a misconfigured network', () => {
    let found: Awaited<ReturnType<typeof runDoctor>>
    const other = (): string => (owner === 'node-a' ? '10.77.0.12' : '10.77.0.11')

    beforeAll(async () => {
      await lab.net.ipIn('client', 'address', 'add', `${vip}/32`, 'dev', 'eth0')
      // The test kernels have no dummy interfaces. Only the name matters.
      await lab.net.ipIn(owner, 'link', 'add', 'kube-ipvs0', 'type', 'bridge')
      await lab.net.exec(owner, 'nft', ['add', 'table', 'inet', 'cut'])
      await lab.net.exec(owner, 'nft', [
        'add',
        'chain',
        'inet',
        'cut',
        'in',
        '{ type filter hook input priority 0; }',
      ])
      await lab.net.exec(owner, 'nft', ['add', 'rule', 'inet', 'cut', 'in', 'tcp', 'dport', '7946', 'drop'])
      await lab.net.exec(owner, 'nft', [
        'add',
        'rule',
        'inet',
        'cut',
        'in',
        'udp',
        'dport',
        '7946',
        'ip',
        'saddr',
        other(),
        'drop',
      ])
      found = await runDoctor(owner)
    })

    it('reports the MAC address of a foreign device that answers for the VIP', async () => {
      expect(found.of('responders', vip)).toMatchObject({
        result: 'error',
        message: expect.stringContaining(await lab.mac('client')),
      })
    })

    it('reports kube-proxy in IPVS mode without strict ARP', () => {
      expect(found.of('strictARP')).toMatchObject({
        result: 'error',
        advice: expect.stringContaining('strictARP: true'),
      })
    })

    it('reports that inbound UDP from a member is blocked although the member answers probes', () => {
      expect(found.of('gossip', `${other()}:7946 UDP`).result).toBe('ok')
      expect(found.of('gossip', `${other()}:7946 back`)).toMatchObject({
        result: 'error',
        advice: 'allow incoming UDP port 7946 on this host',
      })
    })

    it('reports a BGP peer that refuses connections', () => {
      expect(found.of('bgp', 'tor')).toMatchObject({
        result: 'error',
        message: expect.stringContaining('connection refused'),
      })
    })

    it('reports a member whose gossip TCP port is blocked by a firewall', async () => {
      const at = owner === 'node-a' ? '10.77.0.11' : '10.77.0.12'
      const { of, code } = await runDoctor('node-c', [...lab.keyFlags, '--gossip-join', at])
      expect(of('gossip', `${at}:7946 TCP`)).toMatchObject({
        result: 'error',
        message: 'cannot be reached (ETIMEDOUT)',
        advice: 'check that the host and its link are up, and open TCP port 7946 between the nodes',
      })
      expect(of('gossip', `${at}:7946 UDP`).result).toBe('ok')
      expect(code).toBe(1)
    })

    it('reports another program on the gossip port, and a missing capability', async () => {
      const squat =
        'import socket,time; s=socket.create_server(("0.0.0.0", 7946)); print("here", flush=True); time.sleep(60)'
      const child = lab.net.spawn('node-c', 'python3', ['-c', squat])
      let here = false
      child.stdout?.once('data', () => {
        here = true
      })
      await eventually('the other program to bind the port', () => here || undefined)
      const less = ['setpriv', '--bounding-set', '-net_raw', '--inh-caps', '-net_raw']
      const { of, code } = await runDoctor('node-c', ['--address', vip], less)
      child.kill()
      expect(of('gossip', '0.0.0.0:7946 TCP')).toMatchObject({
        result: 'error',
        message: expect.stringMatching(/^held by another program: \S*python3 .*\(pid \d+\)$/),
      })
      expect(of('privileges', 'CAP_NET_RAW')).toMatchObject({ result: 'error' })
      expect(of('kernel', 'packet sockets')).toMatchObject({
        result: 'error',
        advice: 'grant the process CAP_NET_RAW',
      })
      expect(of('responders', vip)).toMatchObject({ result: 'skipped' })
      expect(code).toBe(1)
    })
  })
})
