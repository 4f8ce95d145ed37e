import { it } from 'vitest'
import { snippets } from '../../../repository/docs/support/snippets.ts'
import { eventually } from '../../../support/eventually.ts'
import { service } from '../../../support/lab/manifests.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { SpeakerLab } from '../../../support/lab/speaker-lab.ts'
import { Routers } from '../../../support/peers/routers/routers.ts'

/** A block of the BGP guide, with the lab's subnet. The lab's client host is the router. */
const block = (heading: string, language: string): string =>
  snippets('docs/network/bgp.md', heading, language).join('').replaceAll('192.168.1.', '10.77.0.')

describeLab('the BGP guide', ['/usr/lib/frr/bgpd', 'bridge'], () => {
  it('gives an FRR router an ECMP route to the Service, with TCP-MD5 and BFD', async () => {
    const [, password = ''] = /password=(\S+)/.exec(block('Configure Kubernetes', 'sh')) ?? []
    const nodes = ['node-a', 'node-b']
    const secret = `---
apiVersion: v1
kind: Secret
metadata: { name: tor, namespace: metallb-system }
type: kubernetes.io/basic-auth
stringData: { password: ${password} }
`
    const manifests =
      block('Configure Kubernetes', 'yaml') + secret + service('web', { addresses: ['192.0.2.0'] })
    await using lab = await SpeakerLab.build('bgp-guide', { nodes, manifests })
    await using routers = await Routers.in(lab.net)
    // `text` is the whole configuration. The neighbour only makes the harness start bfdd.
    const bfd = { transmitMs: 300, receiveMs: 300, multiplier: 3 }
    const router = await routers.start('frr', 'client', {
      text: block('Configure the router (FRR)', 'text'),
      as: 64_513,
      routerId: '10.77.0.1',
      neighbors: [{ range: '10.77.0.0/24', remoteAs: 64_512, bfd }],
      install: true,
    })
    await lab.start()
    await eventually('a next hop and a BFD session for each node', async () => {
      const route = await lab.net.ipIn('client', 'route', 'show', '192.0.2.0')
      const up = (await router.bfd()).filter(({ state }) => state === 'up')
      return (route.match(/nexthop via/g)?.length === nodes.length && up.length === nodes.length) || undefined
    })
  })
})
