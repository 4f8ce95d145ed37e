import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c']
const vips = Array.from({ length: 4 }, (_, i) => `192.0.2.${200 + i}`)

describeLab('VIPs in a subnet that only two of three nodes are attached to', ['arping'], () => {
  let lab: SpeakerLab
  const ports = new Map<string, string>()

  beforeAll(async () => {
    const services = vips.map((vip, i) => service(`web-${i}`, { addresses: [vip] }))
    const manifests = [
      pool('outer', '192.0.2.200/29'),
      l2('all'),
      ...nodes.map(name => node(name)),
      ...services,
    ]
    lab = await SpeakerLab.build('subnets', { nodes, manifests: manifests.join('') })
    await lab.net.bridge('outer')
    for (const [i, name] of ['node-b', 'node-c'].entries()) {
      const { port } = await lab.net.join('outer', name, [`192.0.2.${i + 1}/24`], 'eth1')
      ports.set(name, port)
    }
    await lab.net.join('outer', 'client', ['192.0.2.9/24'], 'eth1')
    await lab.start()
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  /** Waits until all nodes agree that each VIP is owned by a node in `by`. */
  const owned = (...by: readonly string[]): Promise<readonly string[]> =>
    eventually(`${by} to own the VIPs`, async () => {
      const owners = await Promise.all(vips.map((_, i) => lab.owner(`default/web-${i}`).catch(() => null)))
      const found = owners.flatMap(owner => (owner !== null && by.includes(owner) ? owner : []))
      return found.length === vips.length ? found : undefined
    })
  const answers = async (vip: string): Promise<string> =>
    (await lab.client('arping', '-I', 'eth1', '-w', '1', vip)).stdout.toLowerCase()
  const link = (name: string, state: 'up' | 'down'): Promise<string> =>
    lab.net.ipIn('outer', 'link', 'set', ports.get(name) ?? '', state)

  it('only nodes in the subnet announce and fail over, and the third node reports otherSubnet', async () => {
    const [first = ''] = await owned('node-b', 'node-c')
    expect(await answers(vips[0] ?? '')).toContain(await lab.mac(first, 'eth1'))
    const explained = await lab.carillon('node-a', 'explain', 'default/web-0')
    expect(explained.stdout).toMatch(/node-a.*otherSubnet/)
    await link('node-b', 'down')
    await owned('node-c')
    expect(await answers(vips[0] ?? '')).toContain(await lab.mac('node-c', 'eth1'))
    await link('node-b', 'up')
    await link('node-c', 'down')
    await owned('node-b')
  })

  it('reports a conflict with the node name when a non-owner has the VIP on its interface', async () => {
    await lab.net.ipIn('node-a', 'address', 'add', `${vips[0]}/32`, 'dev', 'eth0')
    const found = await lab.waitForStatus('node-c', 'a conflict report', ({ faults }) =>
      faults?.find(fault => fault.on),
    )
    expect(found).toMatchObject({ address: vips[0], code: 'conflict', on: 'node-a' })
    await lab.net.ipIn('node-a', 'address', 'delete', `${vips[0]}/32`, 'dev', 'eth0')
    await lab.waitForStatus(
      'node-c',
      'the conflict report to clear',
      ({ faults = [] }) => !faults.some(fault => fault.on),
    )
  })
})
