import { expect, it } from 'vitest'
import { pool, service } from '../../../support/lab/manifests.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { SpeakerLab } from '../../../support/lab/speaker-lab.ts'
import { beforeDefaultTimers, waitForRoutes } from '../../../support/peers/routers/learnt.ts'
import type { Router } from '../../../support/peers/routers/router.ts'
import { Routers } from '../../../support/peers/routers/routers.ts'

const ourAs = 65_010
const peers = [
  { name: 'ebgp', address: '10.77.0.21', as: 65_020 },
  { name: 'ibgp', address: '10.77.0.22', as: ourAs },
] as const

const manifest = (kind: string, name: string, spec: object, version = 'v1beta1'): string =>
  `---\n${JSON.stringify({ apiVersion: `metallb.io/${version}`, kind, metadata: { name }, spec })}\n`

/** One BGPAdvertisement for each count. */
const manifests = (...counts: readonly (number | undefined)[]): string =>
  [
    pool('routed', '192.0.2.0/24'),
    service('web', { addresses: ['192.0.2.10'] }),
    ...counts.map((asPathPrepend, i) => manifest('BGPAdvertisement', `ad-${i}`, { asPathPrepend })),
    ...peers.map(({ name, address, as }) =>
      manifest(
        'BGPPeer',
        name,
        { myASN: ourAs, peerASN: as, peerAddress: address, connectTime: '1s' },
        'v1beta2',
      ),
    ),
  ].join('')

describeLab('spec.asPathPrepend', ['bird'], () => {
  it('lengthens the path that BIRD receives over eBGP by the highest count, and not over iBGP', async () => {
    await using lab = await SpeakerLab.build('prepend', { nodes: ['node-a'], manifests: manifests(3) })
    const routers = lab.use(await Routers.in(lab.net))
    const speaker = lab.address('node-a')
    const started: { readonly as: number; readonly router: Router }[] = []
    for (const { name, address, as } of peers) {
      await lab.addHost(name, [`${address}/24`])
      const neighbors = [{ address: speaker, remoteAs: ourAs }]
      started.push({ as, router: await routers.start('bird', name, { as, routerId: address, neighbors }) })
    }
    await lab.start(['node-a'])

    for (const [counts, length] of [
      [[3], 4],
      [[1, 10, undefined], 11],
      [[undefined], 1],
    ] as const) {
      await lab.edit(manifests(...counts))
      for (const { as, router } of started) {
        const asPath = as === ourAs ? [] : Array<number>(length).fill(ourAs)
        await waitForRoutes(router, speaker, { '192.0.2.10/32': { asPath } }, beforeDefaultTimers)
      }
      expect((await lab.status('node-a'))?.problems).toEqual([])
    }
  })
})
