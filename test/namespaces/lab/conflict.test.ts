import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const v4 = '10.77.0.100'
const v6 = 'fd77::100'

describeLab('address conflict with a foreign device', ['arping', 'ndisc6'], () => {
  let lab: SpeakerLab
  let rival = ''

  beforeAll(async () => {
    const web = service('web', { addresses: [v4, v6], spec: { ipFamilyPolicy: 'RequireDualStack' } })
    lab = await SpeakerLab.build('conflict', { nodes: ['node-a'], manifests: cluster(['node-a'], web) })
    await lab.net.host('rival')
    await lab.net.join('switch', 'rival', ['10.77.0.50/24', 'fd77::50/64'])
    rival = await lab.mac('rival')
    await lab.start(['node-a'], ['--garp-count', '1'])
    await lab.waitForOwner('default/web', owner => owner === 'node-a')
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  const conflicts = async (address: string): Promise<readonly string[]> => {
    const status = await lab.status('node-a')
    const events = status?.events.filter(
      event => event.type === 'addressConflict' && event.address === address,
    )
    return events?.map(event => event.message) ?? []
  }
  const warnings = (address: string): readonly string[] =>
    lab
      .log('node-a')
      .split('\n')
      .filter(line => line.includes('"warn"') && line.includes(`"${address}"`))

  it('reports the MAC address of an IPv4 conflict in the events, the status and the log, and counts its frames', async () => {
    await lab.net.ipIn('rival', 'addr', 'add', `${v4}/32`, 'dev', 'eth0')
    // Network managers send gratuitous ARP when they configure an address.
    await lab.net.exec('rival', 'arping', ['-U', '-I', 'eth0', '-c', '3', '-w', '4', v4])
    const [message] = await eventually('a conflict event', async () => {
      const found = await conflicts(v4)
      return found.length > 0 ? found : undefined
    })
    expect(message).toContain(rival)
    expect(message).toContain('eth0')
    const status = await lab.status('node-a')
    const announced = status?.announcers
      .flatMap(announcer => announcer.status)
      .find(entry => entry.address === v4)
    expect(announced).toMatchObject({ state: 'announced', error: { code: 'ADDRESS_CONFLICT' } })
    expect(announced?.error?.message).toContain(rival)
    const { stdout } = await lab.carillon('node-a', 'status')
    expect(stdout).toContain(rival)
    await eventually('the metric to count the frames', async () =>
      (await lab.metric('node-a', 'carillon_layer2_conflicts', `ip="${v4}"`)) >= 3 ? true : undefined,
    )
    expect(warnings(v4)).toHaveLength(1)
    expect(warnings(v4)[0]).toContain(rival)
  })

  it('rate-limits conflict reports instead of reporting each frame', async () => {
    const before = await lab.metric('node-a', 'carillon_layer2_conflicts', `ip="${v4}"`)
    const logged = warnings(v4).length
    const burst = [
      '-c',
      'for i in 1 2 3 4 5 6 7 8 9 10; do arping -q -A -I eth0 -c 1 -w 1 "$0" & done; wait',
      v4,
    ]
    await lab.net.exec('rival', 'sh', burst)
    await eventually('the metric to count all frames', async () =>
      (await lab.metric('node-a', 'carillon_layer2_conflicts', `ip="${v4}"`)) >= before + 10
        ? true
        : undefined,
    )
    // At most one report per 10 s (RFC 5227 section 2.4). The burst may span two such intervals.
    expect(warnings(v4).length - logged).toBeLessThanOrEqual(2)
    expect((await conflicts(v4)).length).toBeLessThanOrEqual(1 + 2)
  })

  it('keeps answering ARP during a conflict', async () => {
    expect(await lab.arping(v4)).toContain(await lab.mac('node-a'))
  })

  it('detects an IPv6 conflict', async () => {
    await lab.net.ipIn('rival', 'addr', 'add', `${v6}/64`, 'dev', 'eth0', 'nodad')
    // The kernel then announces its addresses when its MAC address changes.
    await lab.net.sysctl('rival', { 'net.ipv6.conf.eth0.ndisc_notify': 1 })
    rival = '02:00:00:00:00:66'
    await lab.net.ipIn('rival', 'link', 'set', 'eth0', 'address', rival)
    const [message] = await eventually('a conflict event', async () => {
      const found = await conflicts(v6)
      return found.length > 0 ? found : undefined
    })
    expect(message).toContain(rival)
    expect(await lab.ndisc(v6)).toContain(await lab.mac('node-a'))
  })
})
