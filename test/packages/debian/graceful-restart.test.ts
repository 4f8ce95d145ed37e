import { basename } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { AnycastLab, anycastPrograms } from '../../support/peers/anycast/anycast-lab.ts'
import { carillonRun, configOf } from '../../support/peers/anycast/carillon-speakers.ts'
import { hosts, site } from '../../support/peers/anycast/site.ts'

const settings = { peer: { gracefulRestart: true } }

describeLab('Debian package with BGP graceful restart', [...anycastPrograms, 'dpkg-deb', 'nsenter'], () => {
  let lab: AnycastLab
  /** Host a. The other hosts run the program without systemd. */
  let packaged: SystemdHost
  const mainPid = (): Promise<string> => packaged.must('systemctl show -p MainPID --value carillon')

  beforeAll(async () => {
    const [file] = await debianPackages()
    lab = await AnycastLab.build('deb-bgp', { router: 'frr' })
    await lab.startSpeakers(carillonRun(settings), ['b', 'c'])
    packaged = await SystemdHost.start(lab.net, 'a', file)
    const keyFile = '/etc/carillon/gossip.key'
    await packaged.must(`set -e
      mv ${basename(file)} carillon.deb
      apt-get install -y ./carillon.deb
      echo ${site.gossipKey} | install -m 640 -g carillon /dev/stdin ${keyFile}
      echo '${JSON.stringify(configOf('a', keyFile, settings))}' > /etc/carillon/carillon.yaml
      echo AmbientCapabilities=CAP_NET_ADMIN >> /etc/carillon/service.conf
      systemctl daemon-reload
      systemctl restart carillon`)
    await lab.waitForNextHops(hosts)
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it.each(['systemctl restart carillon', 'apt-get install -y --reinstall ./carillon.deb'])(
    'keeps its route and all connections during "%s"',
    async command => {
      const previousPid = await mainPid()
      const traffic = await lab.trafficDuring(async () => {
        await packaged.must(command)
        await lab.waitForRestart('a')
      })
      expect(traffic).toMatchObject({ lost: 0, reset: 0, broken: 0, servers: hosts })
      expect(await mainPid()).not.toBe(previousPid)
    },
  )

  it('drains its route during "systemctl stop carillon"', async () => {
    expect(await lab.trafficDuring(() => packaged.must('systemctl stop carillon'))).toMatchObject({ lost: 0 })
    expect(await lab.nextHops()).toEqual(['b', 'c'])
    expect(await lab.localAddresses('a')).not.toContain(site.vip)
  })
})
