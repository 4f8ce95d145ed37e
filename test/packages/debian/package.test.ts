import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { during } from '../../support/lab/during.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'
import { servesControlPlanes } from './scenarios/packaged-control-plane.ts'

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const guide = readFileSync(join(repository, 'docs/hosts/install.md'), 'utf8')
/** The shell commands in the installation section of the guide, in order. */
const [install = '', request = ''] = [
  ...guide.slice(guide.indexOf('## Install')).matchAll(/```sh\n([\s\S]*?)```/g),
].map(([, text]) => text)
const manifestsGuide = readFileSync(join(repository, 'docs/hosts/manifests.md'), 'utf8')
const [manifests = ''] = /^sudo tee \/etc\/carillon\/manifests.*?^END$/ms.exec(manifestsGuide) ?? []
const names = ['host-a', 'host-b']

describeLab('Debian package', ['dpkg-deb', 'curl', 'nft', 'systemd-analyze', 'nsenter'], () => {
  let newer = ''
  const net = new LabNet('deb')
  const hosts = new Map<string, SystemdHost>()
  const onAll = (line: string): Promise<string[]> =>
    Promise.all([...hosts.values()].map(host => host.must(line)))
  const host = (name: string): SystemdHost => hosts.get(name) as SystemdHost
  const get = async (): Promise<string> => {
    const { stdout } = await net.exec('client', 'sh', ['-c', `${request.trim()} -sSm 2`])
    return stdout.trim()
  }
  /** Waits until a host serves a request, and returns its name. */
  const answer = (): Promise<string> =>
    eventually('a host to answer', async () => {
      const name = await get()
      return names.includes(name) ? name : undefined
    })
  /** The responses that the client gets while a command runs on a host. */
  const responsesDuring = async (name: string, line: string): Promise<readonly string[]> => {
    const responses: string[] = []
    // Like a browser, the client retries once if its connection was open during a failover.
    await during(host(name).must(line), async () => responses.push((await get()) || (await get())))
    return responses
  }

  beforeAll(async () => {
    const [first, next] = await debianPackages()
    newer = basename(next)
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    for (const [i, name] of names.entries()) {
      await net.host(name)
      await net.join('switch', name, [`192.168.1.${i + 1}/24`])
      await serveWeb(net, name)
    }
    await Promise.all(
      names.map(async name => {
        hosts.set(name, await SystemdHost.start(net, name, first, next))
      }),
    )
  })

  afterAll(() => net[Symbol.asyncDispose]())

  it('serves a client after the installation commands of the guide', async () => {
    await onAll(`echo ${'k'.repeat(44)} > gossip.key\n${install}`)
    expect(names).toContain(await answer())
    await eventually('both hosts to be members', async () => {
      // A host may still be starting.
      const alive = await onAll('carillon members --json || true')
      return alive.every(text => names.every(name => text.includes(name))) ? true : undefined
    })
  })

  it('ships a systemd unit that passes verification and the security threshold', async () => {
    const unit = 'carillon.service'
    const line = `systemd-analyze verify ${unit} 2>&1 && systemd-analyze security --offline=yes --threshold=25 ${unit}`
    expect(await host('host-a').must(line)).toContain('Overall exposure level')
    expect(await host('host-a').must('ps -o user= -p $(systemctl show -p MainPID --value carillon)')).toBe(
      'carillon',
    )
  })

  it('upgrades without losing a request', async () => {
    const owner = await answer()
    const responses = await responsesDuring(owner, `apt-get install -y /srv/${newer}`)
    expect(responses.length).toBeGreaterThan(0)
    expect(responses.filter(name => !names.includes(name))).toEqual([])
    expect(await host(owner).must('dpkg -s carillon | grep ^Version; systemctl is-active carillon')).toBe(
      'Version: 99.1\nactive',
    )
  })

  it('cleans up the VIP and the sysctls after SIGKILL without a restart', async () => {
    const owner = await answer()
    const own = '/run/systemd/system/carillon.service.d'
    const traces = async (): Promise<string> =>
      `${await net.ipIn(owner, '-br', 'address', 'show', 'lo')}${await host(owner).must('sysctl -n net.ipv4.conf.all.arp_ignore')}`
    expect(await traces()).toMatch(/192\.168\.1\.240.*1$/s)
    await host(owner).must(
      `mkdir -p ${own} && printf '[Service]\\nRestart=no\\n' >${own}/once.conf && systemctl daemon-reload && kill -9 $(systemctl show -p MainPID --value carillon)`,
    )
    await eventually('the VIP and the sysctl to be reset', async () => {
      const left = await traces()
      return !left.includes('192.168.1.240') && left.endsWith('0') ? true : undefined
    })
    await host(owner).must(`rm -r ${own} && systemctl daemon-reload && systemctl restart carillon`)
  })

  it('forwards connections with nftables when CARILLON_ACCEPT is forward', async () => {
    await onAll(manifests)
    const change =
      "sed -i '/^addresses:/,$ d' /etc/carillon/carillon.yaml && echo Environment=CARILLON_ACCEPT=forward >> /etc/carillon/service.conf"
    await onAll(`${change} && systemctl daemon-reload && systemctl restart carillon`)
    const owner = await answer()
    expect(await net.ipIn(owner, '-br', 'address', 'show', 'lo')).not.toContain('192.168.1.240')
    expect((await host(owner).must('nft list tables')).split('\n')).toContain('table inet carillon')
  })

  servesControlPlanes(
    net,
    hosts,
    names.map((_, i) => `192.168.1.${i + 1}`),
  )

  it('keeps only the configuration on removal, and deletes it on purge', async () => {
    const owner = await answer()
    const responses = await responsesDuring(owner, 'apt-get remove -y carillon')
    expect(responses.filter(name => !names.includes(name))).toEqual([])
    expect(await answer()).not.toBe(owner)
    expect(await host(owner).must('ls /etc/carillon/manifests; ls /usr/lib/carillon 2>&1 || true')).toMatch(
      /^example.yaml\nweb.yaml\nls: cannot access/,
    )
    expect(await net.ipIn(owner, '-br', 'address', 'show', 'lo')).not.toContain('192.168.1.240')
    await host(owner).must('apt-get purge -y carillon')
    const units = '/etc/systemd/system/carillon.service /etc/systemd/system/*/carillon.service'
    const left = `ls -d /etc/carillon /var/lib/carillon ${units}; getent passwd carillon`
    expect((await host(owner).run(left)).stdout).toBe('')
  })

  it('does not delete a carillon account that it did not create', async () => {
    const account = await host('host-a').must(
      `apt-get purge -y carillon >/dev/null 2>&1; useradd --create-home carillon && getent passwd carillon`,
    )
    await host('host-a').must('sh /srv/checkout/deploy/debian/postrm purge')
    expect(await host('host-a').must('getent passwd carillon')).toBe(account)
  })
})
