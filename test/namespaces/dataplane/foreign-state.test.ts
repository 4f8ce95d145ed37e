import { once } from 'node:events'
import { LabNet, type Outcome } from '@carillon/cli/unstable'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

const node = 'node-a'
const vip = '10.77.0.100'
const manifests = cluster([node], service('web', { addresses: [vip] }))
const local = ['--accept', 'local', '--check-ports', 'off']

describeLab('addresses, sysctls and netfilter state of other programs', ['nft', 'conntrack'], () => {
  let lab: SpeakerLab

  /** Runs shell commands on the node and returns their output. Throws if one fails. */
  const sh = async (...lines: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await lab.net.exec(node, 'sh', ['-ec', lines.join('\n')])
    if (code !== 0) throw new Error(stderr)
    return stdout
  }
  const until = (command: string, text: string): Promise<string> =>
    eventually(
      `${command} to show ${text}`,
      () => sh(command),
      output => output.includes(text),
    )
  const run = (...args: readonly string[]): Promise<Outcome> =>
    lab.net.exec(node, process.execPath, [bin, 'run', ...args])
  const crash = async (): Promise<void> => {
    lab.signal(node, 'SIGKILL')
    await lab.exited(node)
  }
  const arpSettings = (link: string): string =>
    `echo $(sysctl -n net.ipv4.conf.${link}.arp_ignore net.ipv4.conf.${link}.arp_announce)`

  beforeEach(async () => {
    lab = await SpeakerLab.build('foreign', { nodes: [node], manifests })
  })

  afterEach(() => lab?.[Symbol.asyncDispose]())

  it('preserves foreign state across --accept local, --accept forward, a crash and --clean-up', async () => {
    const flow = 'conntrack -I -p udp -t 600 -s 10.77.0.1 --sport 999'
    await sh(
      // keepalived puts a VIP on the NIC.
      `ip address add ${vip}/32 dev eth0`,
      'ip address add 10.9.0.1/32 dev lo metric 1000000',
      'sysctl -qw net.ipv4.conf.all.arp_announce=1',
      'ip neighbour add 10.77.0.101 lladdr 02:00:00:00:00:01 dev eth0',
      'ip link add carillon1 type bridge',
      'nft "add table ip carillon; add table inet carillon-filter; add table inet carillon-7950"',
      `${flow} -d ${vip} --dport 54`,
      `${flow} -d 10.77.0.11 --dport 53`,
      `${flow} -d ${vip} --dport 53`,
    )
    const state = (): Promise<string> =>
      sh(
        'ip -4 address',
        'ip -4 route show table all',
        'ip neighbour show nud permanent',
        'nft list ruleset',
        arpSettings('all'),
      )
    const flows = async (): Promise<readonly string[] | undefined> =>
      (await sh('conntrack -L -p udp --sport 999')).match(/dst=\S+ sport=999 dport=\d+/g)?.sort()
    const before = await state()
    const spec = { ports: [{ port: 53, protocol: 'UDP' }], loadBalancerSourceRanges: ['10.77.0.0/24'] }
    await lab.edit(cluster([node], service('dns', { addresses: [vip], spec })))

    await lab.start([node], local)
    await until('ip address show lo', vip)
    await lab.stop(node)
    expect(await state()).toBe(before)

    await lab.start([node], ['--accept', 'forward'])
    // Only the flow to the port of the Service is reset.
    expect(await eventually('a flow to be reset', flows, left => left?.length !== 3)).toEqual([
      `dst=${vip} sport=999 dport=54`,
      'dst=10.77.0.11 sport=999 dport=53',
    ])
    await crash()
    expect(await run('--clean-up')).toMatchObject({ code: 0 })
    expect(await state()).toBe(before)
  })

  it('preserves changes that an administrator makes while the speaker runs', async () => {
    await lab.start([node], local)
    await until('ip address show lo', vip)
    await sh('sysctl -qw net.ipv4.conf.all.arp_ignore=2 net.ipv4.conf.all.arp_announce=1')
    // The speaker raises the value that is too low, and only that one.
    expect(await until(arpSettings('all'), ' 2\n')).toBe('2 2\n')
    await sh(`ip address replace ${vip}/32 dev lo`)
    await lab.stop(node)
    expect(await sh(arpSettings('all'))).toBe('2 1\n')
    expect(await sh('ip address show lo')).toContain(vip)
  })

  it('preserves foreign sysctls in a container, where the speaker changes them per interface', async () => {
    await sh('sysctl -qw net.ipv4.conf.all.arp_ignore=1', 'ip link add eth1 type bridge')
    const readOnly = 'mount --bind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && exec "$@"'
    const command = [process.execPath, bin, 'run', '--manifests', lab.folder, '--node', node, ...local]
    const speaker = lab.net.spawn(node, 'unshare', [
      '--mount',
      'sh',
      '-c',
      readOnly,
      'sh',
      ...command,
      ...lab.keyFlags,
    ])
    await until('ip address show lo', vip)
    await sh('sysctl -qw net.ipv4.conf.eth1.arp_ignore=2')
    speaker.kill('SIGTERM')
    await once(speaker, 'exit')
    expect(await sh(arpSettings('eth0'), arpSettings('eth1'))).toBe('0 0\n2 0\n')
  })

  it('leaves a foreign nftables table with the same name intact, and reports the conflict', async () => {
    await sh(
      'nft "add table inet carillon; add chain inet carillon gossip; add rule inet carillon gossip accept"',
    )
    const before = await sh('nft list ruleset')
    await lab.start([node], ['--accept', 'forward'])
    const conflict = 'table inet carillon exists, and Carillon did not create it'
    await expect.poll(() => lab.log(node)).toContain(conflict)
    await lab.stop(node)
    expect(await sh('nft list ruleset')).toBe(before)
  })

  it('--clean-up leaves the state of a second speaker intact', async () => {
    await lab.start([node], [...local, '--gossip-bind', '10.77.0.11:7946'])
    await until('ip address show lo', vip)
    const samePort = await run('--clean-up', '--gossip-bind', '127.0.0.1:7946')
    expect(samePort.stderr).toContain('another speaker on this host accepts VIPs with gossip port 7946')
    expect(await sh('ip address show lo')).toContain(vip)

    // Direct server return of a speaker in Kubernetes, which --accept local never uses.
    await sh('nft add table ip carillon-direct')
    await crash()
    expect(await run('--clean-up', ...local)).toMatchObject({ code: 0 })
    expect(await sh('ip address show lo')).not.toContain(vip)
    expect(await sh('nft list tables')).toBe('table ip carillon-direct\n')
  })

  it('a lab does not delete an existing network namespace with the name that it wants', async () => {
    const second = new LabNet('foreign')
    await expect(second.host(node)).rejects.toThrow('File exists')
    await second[Symbol.asyncDispose]()
    expect(await sh('ip address show eth0')).toContain('10.77.0.11')
  })
})
