import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { beforeDefaultTimers, waitForRoutes } from '../../support/peers/routers/learnt.ts'
import type { Router } from '../../support/peers/routers/router.ts'
import { RouterLab } from '../../support/peers/routers/router-lab.ts'
import { type RouterKind, routerPrograms } from '../../support/peers/routers/routers.ts'

/** The unit of the Debian package, whose sandboxing could hide a host shutdown from the speaker. */
const unit = readFileSync(new URL('../../../deploy/debian/carillon.service', import.meta.url), 'utf8')
  .replace(
    /^ExecStart=.*/m,
    `ExecStart=${process.execPath} /srv/checkout/packages/cli/bin/carillon.js run --manifests /srv/manifests.json --gossip-key-file /srv/gossip.key --accept none --http off`,
  )
  .replace(/^User=.*/m, 'User=nobody')
  .replace(/^Group=.*/m, 'Group=nogroup')
const prefix = '192.0.2.1/32'
// ExaBGP retains no routes of a restarting speaker, and GoBGP refuses connections for a while after a
// restart.
const kinds: readonly RouterKind[] = ['frr', 'bird']

describeLab('graceful restart on a systemd host', [...routerPrograms, 'nsenter'], () => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-shutdown-'))
  const routers: Router[] = []
  let lab: RouterLab
  let host: SystemdHost

  const expectRoutes = async (wanted: Readonly<Record<string, object>>): Promise<void> => {
    for (const router of routers) await waitForRoutes(router, lab.address('node'), wanted)
  }

  const established = async (): Promise<void> => {
    for (const router of routers)
      await eventually(
        `an established session on ${router.version}`,
        async () => (await router.sessions())[0]?.state === 'Established' || undefined,
      )
    await expectRoutes({ [prefix]: { stale: false } })
  }

  beforeAll(async () => {
    lab = await RouterLab.build('shutdown', ['node', ...kinds])
    const metallb = (kind: string, name: string, spec: object): object => ({
      apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1',
      kind,
      metadata: { name },
      spec,
    })
    const manifests = [
      metallb('IPAddressPool', 'pool', { addresses: [prefix], autoAssign: true }),
      metallb('BGPAdvertisement', 'all', {}),
      ...kinds.map(kind =>
        metallb('BGPPeer', kind, {
          myASN: 65010,
          peerASN: 65020,
          peerAddress: lab.address(kind),
          enableGracefulRestart: true,
        }),
      ),
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web' },
        spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
      },
    ]
    const file = join(folder, 'manifests.json')
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests }))
    const service = join(folder, 'carillon.service')
    writeFileSync(service, unit)
    for (const kind of kinds) {
      const neighbors = [
        { address: lab.address('node'), remoteAs: 65010, gracefulRestart: 'helper' as const },
      ]
      routers.push(await lab.start(kind, kind, { as: 65020, routerId: lab.address(kind), neighbors }))
    }
    host = await SystemdHost.start(lab.net, 'node', service, service, file)
    await host.must(
      'umask 077 && head -c 32 /dev/urandom | base64 > /srv/gossip.key && chown nobody /srv/gossip.key',
    )
    await host.must('cp carillon.service /run/systemd/system && systemctl daemon-reload')
    await host.must('systemctl start carillon')
    await established()
  })

  afterAll(async () => {
    await lab[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })

  it('routers retain the routes when only the speaker is stopped', async () => {
    await host.must('systemctl stop carillon')
    for (const router of routers) {
      const [session] = await router.sessions()
      expect([router.version, session?.state === 'Established']).toEqual([router.version, false])
    }
    await expectRoutes({ [prefix]: {} })
    await host.must('systemctl start carillon')
    await established()
  })

  it('routes are withdrawn when the host shuts down, without waiting for the restart time', async () => {
    await host.must(
      `printf '[Service]\nExecStart=sleep 1000\nExecStop=sleep 5\n' > /run/systemd/system/slow.service && systemctl daemon-reload && systemctl start slow`,
    )
    await host.run('systemctl --no-block poweroff')
    for (const router of routers) await waitForRoutes(router, lab.address('node'), {}, beforeDefaultTimers)
  })
})
