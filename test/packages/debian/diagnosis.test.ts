import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { installKey, keyFile } from './support/gossip-key.ts'

const journal = 'journalctl -u carillon'

describeLab('doctor and status on a host with the Debian package', ['dpkg-deb', 'nsenter'], () => {
  const net = new LabNet('diag')
  let host: SystemdHost
  const restartWith = (file: string) =>
    host.run(
      `echo 'keyFile: ${keyFile}\npeers: [192.168.1.1]\n${file}' > /etc/carillon/carillon.yaml; systemctl restart carillon`,
    )

  beforeAll(async () => {
    const [deb] = await debianPackages()
    await net.bridge('switch')
    await net.host('lb-a')
    await net.join('switch', 'lb-a', ['192.168.1.1/24'])
    host = await SystemdHost.start(net, 'lb-a', deb)
    await host.must(`dpkg --install carillon_*.deb && ${installKey}`)
  })
  afterAll(() => net[Symbol.asyncDispose]())

  it("hint at a VIP outside the hosts' subnets, unless it names an interface or has a hook", async () => {
    const others = '192.168.1.240, 198.51.100.11%eth0, { address: 198.51.100.12, onMove: /bin/true }'
    await restartWith(`addresses: [198.51.100.10, ${others}]`)
    const hints = async (command: string) =>
      (await host.must(`carillon ${command}`)).match(/(?<=hint: ).*(?=: no live host is in the subnet)/g)
    await expect.poll(() => hints('status')).toEqual(['198.51.100.10'])
    expect(await hints('doctor')).toEqual(['198.51.100.10'])
    expect(await host.must('carillon status')).toContain('name the interface, as in IP%eth0')
  })

  it('report a service that cannot start as an error, and point to the journal', async () => {
    await restartWith('adresses: []')
    expect(await host.run('carillon doctor')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(journal),
    })
    expect((await host.run('carillon status')).stderr).toContain(journal)
  })

  it('report that no speaker runs after a stop, which is no error', async () => {
    await restartWith('addresses: [192.168.1.240]')
    await host.must('systemctl stop carillon')
    expect(await host.must('carillon doctor')).toContain('No speaker runs, so its VIPs')
    expect((await host.run('carillon status')).stderr).not.toContain(journal)
  })
})
