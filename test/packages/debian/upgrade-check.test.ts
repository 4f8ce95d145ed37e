import { basename } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { installKey, keyFile } from './support/gossip-key.ts'

const file = '/etc/carillon/carillon.yaml'
const dropIns = '/etc/systemd/system/carillon.service.d'
const append = (path: string, ...lines: readonly string[]): string =>
  `printf '%s\\n' ${lines.map(line => `'${line}'`).join(' ')} >> ${path}`
const inUnit = (...lines: readonly string[]): string => append(`${dropIns}/own.conf`, '[Service]', ...lines)
const removeKey = `sed -i /keyFile/d ${file}`
const manifests = '/etc/carillon/web.yaml'
const withServices = `sed -n '/^#apiVersion/,$s/^#//p' /usr/share/carillon/defaults/manifests/example.yaml > ${manifests}
  sed -i 's,^addresses.*,manifests: [${manifests}],' ${file}`
const insecure = 'CARILLON_GOSSIP_INSECURE=1'

// No edit below is followed by "systemctl daemon-reload".
describeLab('the check before an upgrade of the Debian package', ['dpkg-deb', 'nsenter'], () => {
  const net = new LabNet('check')
  let host: SystemdHost
  let upgrade = ''
  const mainPid = (): Promise<string> => host.must('systemctl show --value -p MainPID carillon')
  const expectNoTraces = async (): Promise<void> => {
    const traces =
      'systemctl list-units --all --no-legend "carillon-*"; find /run -name "*upgrade-check*" -type f'
    expect(await host.must(traces)).toBe('')
  }

  beforeAll(async () => {
    const [first, next] = await debianPackages()
    upgrade = `dpkg --install /srv/${basename(next)}`
    await net.bridge('switch')
    await net.host('lb-a')
    await net.join('switch', 'lb-a', ['192.168.1.1/24'])
    host = await SystemdHost.start(net, 'lb-a', first, next)
    await host.must('systemctl start systemd-journald && dpkg --install carillon_*.deb')
  })
  beforeEach(() =>
    host.must(`set -e
      rm -rf ${file} ${dropIns} /etc/default/carillon
      mkdir ${dropIns}
      cp /usr/share/carillon/defaults/service.conf /etc/carillon
      ${installKey}
      ${append(file, 'peers: [192.168.1.1]', `keyFile: ${keyFile}`, 'addresses: [192.168.1.240]')}
      systemctl unmask carillon && systemctl enable carillon && systemctl restart carillon`),
  )
  afterAll(() => net[Symbol.asyncDispose]())

  it.each([
    ['no key', removeKey, insecure],
    ['a blank keyFile', `sed -i 's/^keyFile.*/keyFile:/' ${file}`, insecure],
    ['a placeholder as the key', `echo '{{ carillon_gossip_key }}' > ${keyFile}`, insecure],
    ['a key that only root can read', `chmod 600 ${keyFile}`, keyFile],
    ['a VIP without peers', `sed -i /^peers/d ${file}`, 'without peers'],
    [
      'a Service without a requested IP',
      `${withServices} && sed -i /loadBalancerIPs/d ${manifests}`,
      'loadBalancerIPs: 192.168.1.240',
    ],
    [
      'Services, but no CAP_NET_ADMIN',
      `${withServices} && rm /etc/carillon/service.conf`,
      'set accept to none',
    ],
    [
      'more IPv6 VIPs than the limit',
      `sed -i /^addresses/d ${file} && (echo addresses:; seq -f '  - 2001:db8::%g' 3001) >> ${file}`,
      '2001:db8::3001 is refused',
    ],
    ['a misspelled field', append(file, 'stickey: true'), 'stickey'],
    ['an unknown flag', inUnit('Environment=CARILLON_OPTIONS=--stickey'), '--stickey'],
    ['a missing file of manifests', append(file, 'manifests: [/etc/missing.yaml]'), '/etc/missing.yaml'],
    ['a missing environment file', inUnit('EnvironmentFile=/etc/missing'), 'journalctl -u'],
    [
      'an ExecStart without a key',
      inUnit(
        'ExecStart=',
        'ExecStart=/usr/bin/env -u CARILLON_CONFIG carillon run --gossip-join 192.168.1.2',
      ),
      insecure,
    ],
    [
      'the variable in a drop-in that systemd ignores',
      `${removeKey} && ${append(`${dropIns}/own.conf`, `Environment=${insecure}`)}`,
      insecure,
    ],
  ])('fails, and leaves the running speaker alone, with %s', async (_, edit, cause) => {
    const before = await mainPid()
    await host.must(`${edit} && touch /run/carillon/kept`)

    // The check must not inherit the variable from the administrator's shell.
    const { code, stderr } = await host.run(`${insecure} ${upgrade}`)

    expect(stderr).toContain(cause)
    expect(stderr.includes(insecure)).toBe(cause === insecure)
    expect(stderr).toContain('dpkg --configure -a')
    expect(code).toBe(1)
    expect(await mainPid()).toBe(before)
    await host.must('test -e /run/carillon/kept && ip address show lo | grep 192.168.1.240/')
    await expectNoTraces()
  })

  it.each([
    ['a mistake that does not prevent the start', append(file, 'sticky:')],
    [
      'a deleted service.conf',
      `rm /etc/carillon/service.conf && ${inUnit('AmbientCapabilities=CAP_NET_ADMIN')}`,
    ],
    [
      'the variable in an environment file',
      `${removeKey} && ${append('/etc/default/carillon', insecure)} && ${inUnit('EnvironmentFile=/etc/default/%N')}`,
    ],
    [
      'the key in CARILLON_OPTIONS',
      `${removeKey} && ${inUnit(`Environment="CARILLON_OPTIONS=--gossip-key-file ${keyFile}"`)}`,
    ],
    [
      'the key in an ExecStart that runs a shell',
      `${removeKey} && ${inUnit('ExecStart=', `ExecStart=/bin/sh -c "exec carillon run --gossip-key-file ${keyFile}"`)}`,
    ],
    [
      'a key that only root can read, and root as the user',
      `chmod 600 ${keyFile} && ln -s /usr/share/carillon/root-scripts.conf ${dropIns}`,
    ],
    [
      'the key as a credential',
      // systemd passes credentials by mount propagation, which it enables only outside containers.
      `mount --make-rshared /run && chmod 600 ${keyFile} && ${inUnit(`LoadCredential=key:${keyFile}`)}
       sed -i 's,^keyFile.*,keyFile: /run/credentials/carillon.service/key,' ${file}`,
    ],
  ])('passes, and the speaker restarts, with %s', async (_, edit) => {
    const before = await mainPid()
    await host.must(`set -e\n${edit}\n${upgrade}`)
    expect([before, '0']).not.toContain(await mainPid())
    expect(await host.must('carillon members')).toContain('lb-a')
    await expectNoTraces()
  })

  it('keeps the installed version on a host that lacks libatomic1', async () => {
    const rename = (from: string, to: string): Promise<string> =>
      host.must(`sed -i 's/^Package: ${from}$/Package: ${to}/' /var/lib/dpkg/status`)
    const inode = 'stat --format %i /usr/lib/carillon/node'
    const before = [await mainPid(), await host.must(inode)]
    await rename('libatomic1', 'libhidden1')

    const { code, stderr } = await host.run(upgrade)
    await rename('libhidden1', 'libatomic1')

    expect([code, stderr]).toEqual([1, expect.stringContaining('libatomic1 is not installed')])
    expect([await mainPid(), await host.must(inode)]).toEqual(before)
  })

  it('fails for a stopped unit that the next boot would start', async () => {
    await host.must(`${removeKey} && systemctl stop carillon`)
    expect((await host.run(upgrade)).stderr).toContain(insecure)
  })

  it.each(['mask', 'disable'])('is skipped after "systemctl %s --now"', async verb => {
    await host.must(`${removeKey} && systemctl ${verb} --now carillon && ${upgrade}`)
    expect(await mainPid()).toBe('0')
  })

  it('is skipped without systemd', async () => {
    const before = await mainPid()
    await host.must(`${removeKey} && unshare --mount sh -c 'mount -t tmpfs tmpfs /run && ${upgrade}'`)
    expect(await mainPid()).toBe(before)
  })
})
