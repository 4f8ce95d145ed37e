import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { expectSilentDoctor } from '../../support/lab/doctor.ts'
import { cluster, endpoints, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b']

describeLab('layer 2 announcements of Services', ['arping'], () => {
  let lab: SpeakerLab

  const answeredBy = async (owner: string | null): Promise<void> => {
    expect(await lab.arping(vip)).toEqual(owner === null ? [] : [await lab.mac(owner)])
  }

  beforeAll(async () => {
    lab = await SpeakerLab.build('services', { nodes, manifests: cluster(nodes) })
    await lab.start(nodes, ['--garp-count', '1'])
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  beforeEach(async () => {
    await lab.edit(cluster(nodes))
    await lab.waitForOwner('default/web', owner => owner === null)
  })

  it('"carillon doctor" reports no problem', async () => {
    await lab.edit(cluster(nodes, service('web', { addresses: [vip] })))
    const owner = await lab.waitForOwner('default/web', name => name !== null)
    await answeredBy(owner)
    await expectSilentDoctor(lab, nodes.find(name => name !== owner) ?? '')
  })

  describe('with externalTrafficPolicy Local', () => {
    const local = service('web', { addresses: [vip], spec: { externalTrafficPolicy: 'Local' } })

    it('announces only from a node with an endpoint, and follows the endpoint to another node', async () => {
      for (const name of [...nodes, ...nodes]) {
        await lab.edit(cluster(nodes, local, endpoints('web', name)))
        await lab.waitForOwner('default/web', owner => owner === name)
        await answeredBy(name)
        const other = nodes.find(node => node !== name) ?? ''
        const { stdout } = await lab.carillon(other, 'explain', 'default/web')
        expect(stdout).toMatch(new RegExp(`${other}, layer2: noLocalEndpoints`))
      }
    })

    it('announces from the first node in the failover order when several nodes have endpoints', async () => {
      await lab.edit(cluster(nodes, local, endpoints('web', ...nodes)))
      const owner = await lab.waitForOwner('default/web', name => name !== null)
      await answeredBy(owner)
      const status = await lab.status('node-a')
      expect(status?.services[0]?.succession.toSorted()).toEqual(nodes)
      expect(status?.services[0]?.succession[0]).toBe(owner)
    })

    it('announces nothing without endpoints, and "carillon explain" gives the reason', async () => {
      await lab.edit(cluster(nodes, local, endpoints('web', 'node-a')))
      await lab.waitForOwner('default/web', owner => owner === 'node-a')
      await lab.edit(cluster(nodes, local, endpoints('web')))
      await lab.waitForOwner('default/web', owner => owner === null)
      await answeredBy(null)
      const { code, stdout } = await lab.carillon('node-b', 'explain', 'default/web')
      expect(code).toBe(1)
      expect(stdout).toContain(
        'Silent      node-a, node-b, layer2: noEndpoints (no endpoint of the Service can serve; check the readiness of its Pods)',
      )
      expect(stdout).toContain(vip)
    })
  })

  it('announces a shared IP from one node until the last Service that uses it is deleted', async () => {
    const shared = (name: string, port: number): string =>
      service(name, {
        addresses: [vip],
        annotations: { 'metallb.io/allow-shared-ip': 'one' },
        spec: { ports: [{ port, protocol: 'TCP' }] },
      })
    /**
     * The number of gratuitous announcements so far. Metrics are updated in batches, so first wait until a
     * new reply is counted.
     */
    const announced = async (by: string): Promise<number> => {
      const answers = (): Promise<number> => lab.metric(by, 'metallb_layer2_responses_sent', vip)
      const before = await answers()
      await eventually('the metric to count a reply', async () => {
        await lab.arping(vip)
        return (await answers()) > before || undefined
      })
      return lab.metric(by, 'metallb_layer2_gratuitous_sent', vip)
    }
    await lab.edit(cluster(nodes, shared('web', 80), shared('mail', 25)))
    const owner = await lab.waitForOwner('default/web', name => name !== null)
    expect(await lab.owner('default/mail')).toBe(owner)
    await answeredBy(owner)
    const once = await announced(owner ?? '')

    await lab.edit(cluster(nodes, shared('mail', 25)))
    await lab.waitForOwner('default/web', name => name === null)
    await answeredBy(owner)
    expect(await lab.owner('default/mail')).toBe(owner)
    // The VIP was not withdrawn and announced again.
    expect(await announced(owner ?? '')).toBe(once)

    await lab.edit(cluster(nodes))
    await lab.waitForOwner('default/mail', name => name === null)
    await eventually('ARP replies to stop', async () =>
      (await lab.arping(vip)).length === 0 ? true : undefined,
    )
  })

  it('never assigns the address of a node, even if a pool contains it or a Service requests it', async () => {
    const any = service('web', { annotations: { 'metallb.io/address-pool': 'hosts' } })
    const requesting = service('wiki', { addresses: ['10.77.0.11'] })
    const hosts = pool('hosts', '10.77.0.11-10.77.0.12', '10.77.0.121/32')
    await lab.edit(cluster(nodes, hosts, any, requesting))
    const owner = await lab.waitForOwner('default/web', name => name !== null)
    expect(await lab.arping('10.77.0.121')).toEqual([await lab.mac(owner ?? '')])
    const refused = (await lab.status('node-b'))?.services.find(({ name }) => name === 'wiki')
    expect(refused?.reason?.message).toContain('10.77.0.11 is the address of node node-a')
    for (const [i, name] of nodes.entries())
      expect(await lab.arping(`10.77.0.${11 + i}`)).toEqual([await lab.mac(name)])
  })

  it('leaves a Service pending if it requests the IP of another Service', async () => {
    // Without Kubernetes there is no record of which Service came first, so every node decides by name order.
    const [web, wiki] = [service('web', { addresses: [vip] }), service('wiki', { addresses: [vip] })]
    await lab.edit(cluster(nodes, web))
    const owner = await lab.waitForOwner('default/web', name => name !== null)
    await lab.edit(cluster(nodes, web, wiki))
    const refused = await lab.waitForStatus('node-a', 'the second Service to be pending', status =>
      status.services.find(entry => entry.name === 'wiki' && entry.state === 'pending'),
    )
    expect(refused.reason?.message).toContain('default/web')
    expect(await lab.owner('default/web')).toBe(owner)
    await answeredBy(owner)
  })
})
