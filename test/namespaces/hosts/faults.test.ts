import type { AddressFault } from '@carillon/core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { endpoints, l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const address = '10.77.0.100'
const nodes = ['node-a', 'node-b', 'node-c']

describeLab('reporting of unreachable VIPs', ['arping'], () => {
  let lab: SpeakerLab
  let owner = ''

  const manifests = (advertisement: string, ...ready: readonly string[]): string => {
    const web = service('web', { addresses: [address], spec: { externalTrafficPolicy: 'Local' } })
    return [pool('lan', '10.77.0.100/30'), advertisement, ...nodes.map(name => node(name)), web]
      .concat(endpoints('web', ...ready))
      .join('')
  }
  const good = manifests(l2('all'), ...nodes)

  /** Waits until all speakers report the same faults, including one with `code` (none if omitted). Returns them. */
  const agreed = (code?: AddressFault['code']): Promise<readonly AddressFault[]> =>
    eventually(`all speakers to report ${code ?? 'no fault'}`, async () => {
      const lists = await Promise.all(nodes.map(async name => (await lab.status(name))?.faults))
      const [first = []] = lists
      const isSame = lists.every(list => JSON.stringify(list) === JSON.stringify(first))
      const isWanted = code === undefined ? first.length === 0 : first.some(entry => entry.code === code)
      return isSame && isWanted ? first : undefined
    })

  beforeAll(async () => {
    lab = await SpeakerLab.build('faults', { nodes, manifests: good })
    await lab.net.host('rival')
    await lab.net.join('switch', 'rival', ['10.77.0.50/24'])
    await lab.start()
    owner = (await lab.waitForOwner('default/web', name => name !== null)) ?? ''
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it.each([
    ['a mistyped interface', manifests(l2('all', { interfaces: ['nosuch0'] }), ...nodes), 'nosuch0'],
    ['a missing advertisement', manifests('', ...nodes), 'no L2Advertisement'],
    ['a lack of ready Pods', manifests(l2('all')), 'endpoint'],
  ])('every speaker reports %s until it is corrected', async (_, invalid, text) => {
    expect(await agreed()).toEqual([])
    await lab.edit(invalid)
    const [fault] = await agreed('unannounced')
    expect(fault).toMatchObject({ address, message: expect.stringContaining(text) })
    const { code, stdout } = await lab.carillon('node-b', 'explain', 'default/web')
    expect(code).toBe(1)
    expect(stdout).toContain(fault?.message)
    await lab.edit(good)
    await agreed()
    await lab.waitForOwner('default/web', name => name === owner)
  })

  it('every speaker reports a conflict with a foreign device', async () => {
    const mac = await lab.mac('rival')
    await lab.net.ipIn('rival', 'addr', 'add', `${address}/32`, 'dev', 'eth0')
    await lab.net.exec('rival', 'arping', ['-U', '-I', 'eth0', '-c', '3', '-w', '4', address])
    const [fault] = await agreed('conflict')
    expect(fault).toMatchObject({ address, node: owner, foundBy: owner })
    const other = nodes.find(name => name !== owner) ?? ''
    const { stdout } = await lab.carillon(other, 'status')
    expect(stdout.split('\n').filter(line => line.startsWith('fault') && line.includes(mac))).toHaveLength(1)
  })
})
