import { basename } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { installKey, keyFile } from './support/gossip-key.ts'

const polling = { timeout: 30_000, interval: 200 }
const file = '/etc/carillon/carillon.yaml'
const example = '/etc/carillon/manifests/example.yaml'
const inUnit = (...lines: readonly string[]): string =>
  `printf '%s\\n' ${lines.map(line => `'${line}'`).join(' ')} >> /etc/carillon/service.conf`

describeLab('a new host with the Debian package', ['dpkg-deb', 'nsenter', 'openssl', 'ss'], () => {
  const net = new LabNet('new')
  let host: SystemdHost
  let upgrade = ''
  const property = (name: string): Promise<string> => host.must(`systemctl show --value -p ${name} carillon`)
  const restart = 'systemctl daemon-reload && systemctl restart carillon'

  async function expectSkipped(): Promise<void> {
    await expect.poll(() => property('ActiveState'), polling).toBe('inactive')
    expect(await property('Result')).toBe('success')
    expect(await host.must('ss -Hlntu sport = 7946')).toBe('')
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
  afterEach(() =>
    host.must(`systemctl stop carillon; rm -rf /etc/carillon/*
      cp -r /usr/share/carillon/defaults/* /etc/carillon && systemctl daemon-reload`),
  )
  afterAll(() => net[Symbol.asyncDispose]())

  it('has an enabled unit that skips its start, and says why', async () => {
    await expectSkipped()
    expect(await Promise.all(['UnitFileState', 'Restart', 'NRestarts'].map(property))).toEqual([
      'enabled',
      'always',
      '0',
    ])
    await expect
      .poll(() => host.must('journalctl -o cat -u carillon'), polling)
      .toContain('then run "systemctl restart carillon"')
    expect(await host.must('journalctl -q -p warning -u carillon')).toBe('')
  })

  it.each([
    ['the shipped files', 'true'],
    ['no files', `rm ${file} ${example} /etc/carillon/service.conf`],
    ['only the name of a missing key file', `echo 'keyFile: ${keyFile}' > ${file}`],
  ])('upgrades, and still skips its start, with %s', async (_, edit) => {
    await host.must(`${edit} && ${upgrade}`)
    await expectSkipped()
  })

  it('serves a VIP after the steps in the comments of the shipped file', async () => {
    await host.must(`set -e
      sed -n 's/^# \\((umask \\|install \\)/\\1/p' ${file} | sh -e
      sed -i 's/^#\\([a-z]\\|  \\)/\\1/' ${file}
      systemctl restart carillon`)
    expect(await host.must(`stat -c %a gossip.key ${keyFile}`)).toBe('600\n640')
    await expect.poll(() => host.must('ip address show lo'), polling).toContain('192.168.1.240/')
  })

  it.each([
    ['peers', `echo 'peers: [192.168.1.2]' >> ${file}`],
    ['a Service', `sed -i 's/^#\\([a-z-]\\|  \\)/\\1/' ${example}`],
    ['a router', `echo 'bgp: { asn: 64512, peers: [{ address: 192.168.1.2, asn: 64513 }] }' >> ${file}`],
    ['a flag', inUnit('Environment="CARILLON_OPTIONS=--log-level debug"')],
    ['its own ExecStart', inUnit('ExecStart=', 'ExecStart=/usr/bin/carillon run --gossip-join 192.168.1.2')],
    [
      'a file that ExecStartPre writes',
      inUnit(`ExecStartPre=+/bin/sh -c "echo peers: [192.168.1.2] >> ${file}"`),
    ],
  ])('starts with %s', async (_, edit) => {
    await host.must(`${installKey} && echo 'keyFile: ${keyFile}' > ${file} && ${edit} && ${restart}`)
    expect(await host.must('carillon members')).toContain('lb-a')
  })

  it.each([
    ['a misspelled field', `echo 'pears: [192.168.1.2]' > ${file}`],
    ['an unreadable file', `chmod 600 ${file}`],
    ['an invalid manifest', `echo 'kind: [' > ${example}`],
    ['an unknown flag', inUnit('Environment=CARILLON_OPTIONS=--stickey')],
    ['peers, but no key', `echo 'peers: [192.168.1.2]' > ${file}`],
  ])('fails, and retries, with %s', async (_, edit) => {
    await host.must(edit)
    expect((await host.run(restart)).code).toBe(1)
    await expect.poll(async () => Number(await property('NRestarts')), polling).toBeGreaterThan(0)
  })
})
