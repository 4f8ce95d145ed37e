import { expect, it } from 'vitest'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const vip = '10.77.0.100'
const node = 'node-a'
const web = cluster([node], service('web', { addresses: [vip] }))
const polling = { timeout: 30_000 }

const get = async (lab: SpeakerLab): Promise<string> =>
  (await lab.client('curl', '-s', '--max-time', '1', `http://${vip}/`)).stdout.trim()

const withDefaults = (lab: SpeakerLab): string[] => [
  process.execPath,
  bin,
  'run',
  '--node',
  node,
  '--manifests',
  lab.folder,
  ...lab.keyFlags,
]

/** The command of a speaker that lacks CAP_NET_ADMIN. */
const unprivileged = (lab: SpeakerLab, ...flags: readonly string[]): string[] => [
  ...['setpriv', '--bounding-set', '-net_admin'],
  ...withDefaults(lab),
  ...flags,
]

describeLab('the defaults of a host', ['arping', 'curl', 'setpriv'], () => {
  it('accept the traffic of Services, also of the first that appears while the host runs', async () => {
    await using lab = await SpeakerLab.build('default-accept', { nodes: [node], manifests: '' })
    await serveWeb(lab.net, node)
    lab.launch(node, withDefaults(lab))
    await expect.poll(() => lab.status(node), polling).toBeDefined()
    const { stdout } = await lab.net.exec(node, 'sysctl', ['-n', 'net.ipv4.conf.all.arp_ignore'])
    expect(stdout.trim()).toBe('0')

    await lab.edit(web)
    await expect.poll(() => get(lab), polling).toBe(node)

    expect(await lab.stop(node)).toBe(0)
    lab.launch(node, withDefaults(lab))
    await expect.poll(() => get(lab), polling).toBe(node)
  })

  it('refuse a new Service without a requested IP, in the log too, and keep serving the others', async () => {
    const manifests = web.replace('autoAssign: true', '')
    await using lab = await SpeakerLab.build('default-request', { nodes: [node], manifests })
    await serveWeb(lab.net, node)
    lab.launch(node, withDefaults(lab))
    await expect.poll(() => get(lab), polling).toBe(node)

    await lab.edit(manifests + service('admin'))
    await expect.poll(() => lab.log(node), polling).toMatch(/default\/admin.*loadBalancerIPs: 10.77.0.101/)
    expect(await lab.arping('10.77.0.101')).toEqual([])
    expect(await get(lab)).toBe(node)
  })

  it('need CAP_NET_ADMIN only for Services, and not with "--accept none"', async () => {
    await using lab = await SpeakerLab.build('default-rights', { nodes: [node], manifests: '' })
    lab.launch(node, unprivileged(lab))
    await expect.poll(() => lab.status(node), polling).toBeDefined()
    await lab.edit(web)
    await expect
      .poll(async () => (await lab.carillon(node, 'status')).stdout, polling)
      .toContain('CAP_NET_ADMIN')
    expect(await lab.stop(node)).toBe(0)

    const [program = '', ...args] = unprivileged(lab)
    const refused = await lab.net.exec(node, program, args)
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/CAP_NET_ADMIN.*--accept to none/s),
    })

    lab.launch(node, unprivileged(lab, '--accept', 'none'))
    await expect.poll(() => lab.arping(vip), polling).toHaveLength(1)
    expect(await lab.net.ipIn(node, 'address', 'show', 'lo')).not.toContain(vip)
  })

  it('refuse a new VIP that is a default gateway, unless its entry names the interface', async () => {
    await using hosts = await FileHosts.build('default-gateway', [node])
    const { lab } = hosts
    await hosts.start(`addresses: [${vip}]`)
    await lab.net.ipIn(node, 'route', 'add', 'default', 'via', vip)
    await lab.net.ipIn(node, '-6', 'route', 'add', 'default', 'via', 'fd77::254')

    expect(await hosts.reload([node], `addresses: [${vip}, 10.77.0.101]`)).toEqual([''])
    const [refusal] = await hosts.reload([node], `addresses: [${vip}, "fd77::254"]`)
    expect(refusal).toMatch(
      /^[^\n]*addresses\[1\].address: fd77::254 is a default gateway.*fd77::254%eth0\n$/,
    )
    await expect.poll(() => hosts.holders('10.77.0.101'), polling).toEqual([node])

    await lab.stop(node)
    await hosts.write(`addresses: [${vip}]`)
    for (const command of ['validate', 'run']) {
      const { code, stdout, stderr } = await lab.carillon(node, command, hosts.path)
      expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(`${vip} is a default gateway`)])
    }
    await hosts.start(`addresses: [${vip}%eth0]`)
    await expect.poll(() => hosts.holders(vip), polling).toEqual([node])
  })
})
