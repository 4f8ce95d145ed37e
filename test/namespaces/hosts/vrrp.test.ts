import type { ChildProcess } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b']
const flags = ['--vrrp', '50-99']

/** The virtual router ID is 50 + 100 % 50, as described in packages/vrrp/README.md. */
const configuration = (priority: number, more = ''): string => `vrrp_instance web {
  interface eth0
  virtual_router_id 50
  priority ${priority}
  ${more}
  virtual_ipaddress {
    ${vip}
  }
}
`

/** With AH authentication, keepalived uses another IP protocol and ignores unauthenticated advertisements. */
const authentication = 'authentication { auth_type AH\n auth_pass 1111 }'

describeLab('VIP shared with keepalived over VRRP', ['arping', 'keepalived'], () => {
  let lab: SpeakerLab
  let keepalived: ChildProcess | undefined

  beforeAll(async () => {
    const manifests = cluster(nodes, service('web', { addresses: [vip] }))
    lab = await SpeakerLab.build('vrrp', { nodes, manifests })
    await lab.net.host('spare')
    await lab.net.join('switch', 'spare', ['10.77.0.50/24'])
    await lab.start(nodes, flags)
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  /** Resolves when this host alone answers for the address. */
  const answers = async (host: string): Promise<void> => {
    const mac = await lab.mac(host)
    await eventually(
      `${host} (${mac}) to be the only responder`,
      () => lab.arping(vip),
      macs => macs.join() === mac,
    )
  }

  /**
   * Resolves with the elected node once only that node answers. Just after startup, all nodes may briefly
   * agree on an owner that is then replaced.
   */
  const elected = (): Promise<string> =>
    eventually('the elected node to be the only responder', async () => {
      const owner = await lab.waitForOwner('default/web', found => found !== null)
      const macs = await lab.arping(vip)
      return owner && macs.join() === (await lab.mac(owner)) ? owner : undefined
    })

  const startKeepalived = async (text: string): Promise<void> => {
    const config = join(lab.folder, 'keepalived.conf')
    await writeFile(config, text)
    const pids = ['-p', join(lab.folder, 'main.pid'), '-r', join(lab.folder, 'vrrp.pid')]
    const args = ['-n', '-l', '-P', '-f', config, ...pids]
    keepalived = lab.net.spawn('spare', 'keepalived', args, { stdio: 'ignore' })
  }

  const stopKeepalived = (): Promise<unknown> =>
    new Promise(resolve => {
      keepalived?.once('exit', resolve)
      keepalived?.kill('SIGTERM')
    })

  it('"carillon doctor" reports no problem', async () => {
    await expectSilentDoctor(lab, await elected())
  })

  it('fails over from the elected node to the standby, and to keepalived when no node is left', async () => {
    const owner = await elected()
    const other = nodes.find(name => name !== owner) ?? ''
    expect(await lab.metric(other, 'metallb_speaker_announced')).toBe(0)
    await startKeepalived(configuration(50))

    lab.signal(owner, 'SIGKILL')
    await answers(other)
    await lab.stop(other)
    await answers('spare')

    await lab.start([other], flags)
    await answers(other)
    await stopKeepalived()
    await lab.stop(other)
    await lab.start(nodes, flags)
  })

  it('yields the VIP to a keepalived with AH authentication, and reports why while it runs', async () => {
    const owner = await elected()
    await startKeepalived(configuration(50, authentication))
    await answers('spare')
    const why = '10.77.0.50 has a password'
    const expectReason = (...args: readonly string[]): Promise<string> =>
      eventually(`carillon ${args.join(' ')} to report the reason`, async () => {
        const { stdout } = await lab.carillon(owner, ...args)
        return stdout.includes(why) ? stdout : undefined
      })
    await expectReason('status')
    await expectReason('where', vip)
    expect(lab.log(owner).split(why)).toHaveLength(2)

    await stopKeepalived()
    await answers(owner)
    expect((await lab.carillon(owner, 'status')).stdout).not.toContain(why)
  })

  it('does not preempt a keepalived of higher priority when the elected owner changes', async () => {
    await startKeepalived(configuration(250))
    await answers('spare')
    const owner = (await lab.waitForOwner('default/web', found => found !== null)) ?? ''
    const other = nodes.find(name => name !== owner) ?? ''
    const sent = (): Promise<number> => lab.metric(other, 'carillon_vrrp_advertisements_sent')
    const before = await sent()
    await lab.stop(owner)
    expect(await lab.waitForOwner('default/web', found => found === other)).toBe(other)
    await answers('spare')
    expect(await sent()).toBe(before)
  })
})
