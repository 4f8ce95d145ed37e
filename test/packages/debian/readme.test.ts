import { LabNet } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'
import { hostsExample } from '../../repository/docs/support/readme.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'

const { createKey, install, command, output, request } = hostsExample
const polling = { timeout: 60_000, interval: 500 }

/** Masks the commit, the durations, and the column widths that depend on them. */
const masked = (status: string): string =>
  status
    .replace(/\+[\da-f]{7}/, '+COMMIT')
    .replaceAll(/[\d.]+ (?:ms|s|min)\b/g, 'TIME')
    .replaceAll(/ {2,}/g, '  ')
    .trim()

describeLab("the README's example of two hosts", ['dpkg-deb', 'curl', 'nsenter', 'openssl'], () => {
  it('prints the documented status, and fails over when the web server stops', async () => {
    const [deb] = await debianPackages()
    await using net = new LabNet('quick')
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    const boot = async (name: string, address: string): Promise<SystemdHost> => {
      await net.host(name)
      await net.join('switch', name, [address])
      await net.ipIn(name, 'route', 'add', 'default', 'via', '192.168.1.9')
      return SystemdHost.start(net, name, deb)
    }
    const answer = async (): Promise<string> =>
      (await net.exec('client', 'sh', ['-c', `${request} -sm 1`])).stdout.trim()
    const owner = await boot('lb-a', '192.168.1.1/24')
    const standby = await boot('lb-b', '192.168.1.2/24')
    const stopWebServer = await serveWeb(net, 'lb-a')
    await serveWeb(net, 'lb-b')

    await owner.must(createKey)
    await standby.must(`echo ${await owner.must('cat gossip.key')} > gossip.key`)
    for (const host of [owner, standby]) await host.must(`set -e\n${install}`)

    // The README runs this command without sudo.
    const status = async (): Promise<string> => masked(await owner.must(`runuser -u nobody -- ${command}`))
    await expect.poll(status, polling).toBe(masked(output))
    await expect.poll(answer, polling).toBe('lb-a')
    stopWebServer()
    await expect.poll(answer, polling).toBe('lb-b')
  })
})
