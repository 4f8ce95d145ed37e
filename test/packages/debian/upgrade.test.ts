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
import { previousRelease } from '../../support/previous-release.ts'

const polling = { timeout: 60_000, interval: 500 }
/** The first run builds a release. */
const timeout = 900_000
const rc1 = previousRelease.commit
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

/** Changes one host at a time. No request may fail. */
async function expectNoDowntime(
  net: LabNet,
  hosts: readonly SystemdHost[],
  change: (host: SystemdHost) => Promise<void>,
): Promise<void> {
  const { answered, failures } = await requestsWhile(net, 'client', 'http://192.168.1.240/', async () => {
    for (const host of hosts) {
      await change(host)
      await expectServing(hosts)
    }
  })
  expect(answered).toBeGreaterThan(0)
  expect(failures).toEqual([])
}

async function expectSameFiles(host: SystemdHost, line: string): Promise<void> {
  const before = await host.must(configuration)
  await host.must(`${line} </dev/null`)
  expect(await host.must(configuration)).toBe(before)
}

/** Runs a command on one host at a time. No request may fail, and no file in /etc/carillon may change. */
const expectHarmless = (net: LabNet, hosts: readonly SystemdHost[], line: string): Promise<void> =>
  expectNoDowntime(net, hosts, host => expectSameFiles(host, line))

/** Stops all hosts, and then runs a command on each. The VIP must return, and no file in /etc/carillon may change. */
async function expectHarmlessAfterStop(
  net: LabNet,
  hosts: readonly SystemdHost[],
  line: string,
): Promise<void> {
  for (const host of hosts) await host.must('systemctl stop carillon')
  for (const host of hosts) await expectSameFiles(host, line)
  await expectServing(hosts)
  const request = () => net.exec('client', 'curl', ['--fail', '--max-time', '2', 'http://192.168.1.240/'])
  await expect.poll(request, polling).toMatchObject({ code: 0 })
}

const mainPid = (host: SystemdHost): Promise<string> =>
  host.must('systemctl show --value -p MainPID carillon')

/** Installs the package of rc.1 from /root on one host at a time, and expects it to restart Carillon. */
async function expectRollback(net: LabNet, hosts: readonly SystemdHost[]): Promise<void> {
  const before = await Promise.all(hosts.map(mainPid))
  await expectHarmless(net, hosts, 'apt-get install -y --allow-downgrades ./carillon_*.deb')
  for (const [i, host] of hosts.entries()) {
    expect(await host.must('dpkg -s carillon')).toMatch(/install ok installed.*Version: 1\.0\.0~rc\.1/s)
    expect(await mainPid(host)).not.toBe(before[i])
  }
}

describeLab('upgrades of the Debian package', ['dpkg-deb', 'curl', 'nsenter'], () => {
  it.each([
    ['0.4.0', '3c8d4dc1'],
    ['0.5.0', '8763a1d0'],
    ['0.6.0', 'a4287757'],
    ['1.0.0-rc.1', rc1],
  ])('from %s ask no question, and keep every edit', { timeout }, async (_, release) => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage(release)])
    await using net = new LabNet('debup')
    const edits = `echo AmbientCapabilities=CAP_NET_ADMIN >> /etc/carillon/service.conf
      rm /etc/carillon/manifests/example.yaml
      systemctl daemon-reload`
    const hosts = await quickStart(net, released, current, edits)

    // Only the previous release may run alongside this version.
    const upgrade = release === rc1 ? expectHarmless : expectHarmlessAfterStop
    await upgrade(net, hosts, `apt-get install -y /srv/${basename(current)}`)
    for (const host of hosts) {
      expect(await host.must('dpkg -s carillon | grep ^Version')).toBe('Version: 99.0')
      await host.must('apt-get purge -y carillon && ! test -e /etc/carillon')
    }
  })

  it('from 1.0.0-rc.1 with a key roll back', { timeout }, async () => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage(rc1)])
    await using net = new LabNet('debkey')
    const hosts = await quickStart(net, released, current)

    await expectHarmless(net, hosts, `apt-get install -y /srv/${basename(current)}`)
    await expectRollback(net, hosts)
  })

  it('from 1.0.0-rc.1 without a key fail until the printed step, and roll back', { timeout }, async () => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage(rc1)])
    await using net = new LabNet('debopen')
    const hosts = await quickStart(net, released, current, 'sed -i /keyFile/d /etc/carillon/carillon.yaml')
    let step = ''
    const expectRefusal = async (host: SystemdHost): Promise<void> => {
      const before = await mainPid(host)
      const { code, stdout, stderr } = await host.run(
        `apt-get install -y /srv/${basename(current)} </dev/null`,
      )
      expect(code).toBe(100)
      step = /Environment=\S+/.exec(stdout + stderr)?.[0] ?? ''
      expect(step).toBe('Environment=CARILLON_GOSSIP_INSECURE=1')
      expect((await host.run('dpkg --configure -a')).code).toBe(1)
      expect(await mainPid(host)).toBe(before)
    }

    await expectNoDowntime(net, hosts, expectRefusal)
    await expectRollback(net, hosts)

    await expectNoDowntime(net, hosts, expectRefusal)
    await expectNoDowntime(net, hosts, async host => {
      const before = await mainPid(host)
      const finish = host === hosts[0] ? 'dpkg --configure -a' : 'apt-get install -f -y'
      await host.must(`echo ${step} >> /etc/carillon/service.conf && ${finish} </dev/null`)
      expect(await host.must('dpkg -s carillon')).toMatch(/install ok installed.*Version: 99\.0$/ms)
      expect(await mainPid(host)).not.toBe(before)
    })
    await expectRollback(net, hosts)
  })

  it('roll a first installation back with --force-confold', { timeout }, async () => {
    const [[current], released] = await Promise.all([debianPackages(), releasedPackage('8763a1d0')])
    await using net = new LabNet('debdown')
    const hosts = await quickStart(net, current, released)

    // dpkg leaves the files of the old package beside the kept ones.
    const rollBack = `dpkg --force-confold --install /srv/${basename(released)}`
    await expectHarmlessAfterStop(
      net,
      hosts,
      `{ ${rollBack} && find /etc/carillon -name '*.dpkg-dist' -delete; }`,
    )
    for (const host of hosts) expect(await host.must('dpkg -s carillon')).toContain('Version: 0.5.0')
  })
})
