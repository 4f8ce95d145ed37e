import { basename } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'
import { hostsExample } from '../../repository/docs/support/readme.ts'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { releasedPackage } from '../../support/lab/released-package.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'

const polling = { timeout: 60_000, interval: 500 }
/** The first run builds a release. */
const timeout = 900_000
const configuration = 'cd /etc/carillon && find . -type f | sort | xargs sha256sum'

/** Two hosts after the README's quick start with `installed`. Each also has `other` in /srv. */
async function quickStart(net: LabNet, installed: string, other: string, last = ''): Promise<SystemdHost[]> {
  await net.bridge('switch')
  await net.host('client')
  await net.join('switch', 'client', ['192.168.1.9/24'])
  const hosts = await Promise.all(
    ['lb-a', 'lb-b'].map(async (name, i) => {
      await net.host(name)
      await net.join('switch', name, [`192.168.1.${i + 1}/24`])
      await net.ipIn(name, 'route', 'add', 'default', 'via', '192.168.1.9')
      await serveWeb(net, name)
      const host = await SystemdHost.start(net, name, installed, other)
      // Some machines force `confold`, which would hide a question.
      await host.must("grep -rl 'force-conf' /etc/dpkg /etc/apt | xargs -r sed -i '/force-conf/d'")
      const install = hostsExample.install.replace(
        'sudo systemctl restart',
        () => `${last}\nsystemctl restart`,
      )
      await host.must(`set -e\necho ${'k'.repeat(44)} > gossip.key\n${install}`)
      return host
    }),
  )
  await expectServing(hosts)
  return hosts
}

async function expectServing(hosts: readonly SystemdHost[]): Promise<void> {
  for (const host of hosts)
    await expect
      .poll(async () => (await host.run('carillon status')).stdout, polling)
      .toMatch(/2 of 2 members.* serving/s)
}

/** Runs a command on one host at a time. No request may fail, and no file in /etc/carillon may change. */
async function expectHarmless(net: LabNet, hosts: readonly SystemdHost[], line: string): Promise<void> {
  const { answered, failures } = await requestsWhile(net, 'client', 'http://192.168.1.240/', async () => {
    for (const host of hosts) {
      const before = await host.must(configuration)
      await host.must(`${line} </dev/null`)
      expect(await host.must(configuration)).toBe(before)
      await expectServing(hosts)
    }
  })
  expect(answered).toBeGreaterThan(0)
  expect(failures).toEqual([])
}

describeLab('upgrades of the Debian package', ['dpkg-deb', 'curl', 'nsenter'], () => {
  it.each([
    ['0.4.0', '3c8d4dc1'],
    ['0.5.0', '8763a1d0'],
    ['0.6.0', 'a4287757'],
  ])('from %s ask no question, and keep every edit', { timeout }, async (_, release) => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage(release)])
    await using net = new LabNet('debup')
    const edits = `echo AmbientCapabilities=CAP_NET_ADMIN >> /etc/carillon/service.conf
      rm /etc/carillon/manifests/example.yaml
      systemctl daemon-reload`
    const hosts = await quickStart(net, released, current, edits)

    await expectHarmless(net, hosts, `apt-get install -y /srv/${basename(current)}`)
    for (const host of hosts) {
      expect(await host.must('dpkg -s carillon | grep ^Version')).toBe('Version: 1.0')
      await host.must('apt-get purge -y carillon && ! test -e /etc/carillon')
    }
  })

  it('roll a first installation back with --force-confold', { timeout }, async () => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage('8763a1d0')])
    await using net = new LabNet('debdown')
    const hosts = await quickStart(net, current, released)

    // dpkg leaves the files of the old package beside the kept ones.
    const rollBack = `dpkg --force-confold --install /srv/${basename(released)}`
    await expectHarmless(net, hosts, `{ ${rollBack} && find /etc/carillon -name '*.dpkg-dist' -delete; }`)
    for (const host of hosts) expect(await host.must('dpkg -s carillon')).toContain('Version: 0.5.0')
  })
})
