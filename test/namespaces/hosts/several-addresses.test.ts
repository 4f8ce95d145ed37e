import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vips = ['10.77.0.100', '10.77.0.101', '10.77.0.102']
const nodes = ['node-a', 'node-b', 'node-c']
const web = service('web', { annotations: { 'carillon.io/addresses': '3' } })

describeLab('a Service with three addresses on three hosts', ['arping'], () => {
  let lab: SpeakerLab

  beforeAll(async () => {
    const manifests = [
      pool('lan', '10.77.0.100-10.77.0.120'),
      l2('all'),
      ...nodes.map(name => node(name)),
      web,
    ]
    lab = await SpeakerLab.build('several', { nodes, manifests: manifests.join('') })
    await lab.start()
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('spreads the VIPs over all hosts, and fails over only the VIP of a disconnected host', async () => {
    const macs = new Map<string, string>()
    for (const name of nodes) macs.set(await lab.mac(name), name)
    const answering = async (): Promise<readonly (readonly (string | undefined)[])[]> => {
      const found: (string | undefined)[][] = []
      for (const vip of vips) found.push((await lab.arping(vip)).map(mac => macs.get(mac)))
      return found
    }
    const before = await eventually('each host to answer for one VIP', async () => {
      const found = await answering()
      return found.flat().toSorted().join() === nodes.join() ? found : undefined
    })
    const [[first], [cut = ''], [third]] = before as [string[], string[], string[]]
    const where = await lab.carillon('node-a', 'where', vips[1] ?? '')
    expect(where.stdout).toContain(`default/web (${vips[1]}) is at ${cut}`)
    const explain = await lab.carillon('node-a', 'explain', 'default/web')
    for (const [i, vip] of vips.entries())
      expect(explain.stdout).toContain(`Owner       ${vip}: ${before[i]}, `)
    await lab.net.ipIn(cut, 'link', 'set', 'eth0', 'down')
    const after = await eventually('the VIP to fail over', async () => {
      const found = await answering()
      return found[1]?.length === 1 ? found : undefined
    })
    expect([after[0], after[2]]).toEqual([[first], [third]])
    expect([first, third]).toContain(after[1]?.[0])
  })
})
