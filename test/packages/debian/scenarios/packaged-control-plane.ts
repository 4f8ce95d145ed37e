import { readFileSync } from 'node:fs'
import type { LabNet } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { ReadinessServer } from '../../../support/lab/readiness-server.ts'
import type { SystemdHost } from '../../../support/lab/systemd-host.ts'

const guide = readFileSync(new URL('../../../../docs/kubernetes/control-plane.md', import.meta.url), 'utf8')
const [, commands = ''] = /## Without a kubelet[\s\S]*?```sh\n([\s\S]*?)```/.exec(guide) ?? []
const [, keep = ''] = /^(sudo install .* gossip\.key .*)$/m.exec(guide) ?? []
const [, statusCommand = ''] = /`(carillon status --http \S+)`/.exec(guide) ?? []
const address = '192.168.1.10'

/** Defines a test that reconfigures the caller's Debian hosts as control planes by the guide, and restores them afterwards. */
export function servesControlPlanes(
  net: LabNet,
  hosts: ReadonlyMap<string, SystemdHost>,
  addresses: readonly string[],
): void {
  it('serves a control plane VIP that follows the ready API server', async () => {
    const names = [...hosts.keys()]
    const onAll = (line: string): Promise<string[]> =>
      Promise.all([...hosts.values()].map(host => host.must(line)))
    /** Waits until all hosts agree on the owner of the VIP, which must be `wanted` if given. */
    const owner = (wanted?: string): Promise<string> =>
      eventually(`${wanted ?? 'a host'} to own the VIP`, async () => {
        const texts = await onAll(`${statusCommand} --json`)
        const found = texts.map(text => {
          const { services } = JSON.parse(text) as { services: { addresses: string[]; owner: string }[] }
          return services.find(service => service.addresses.includes(address))?.owner
        })
        const [first] = found
        return first && found.every(name => name === first) && first === (wanted ?? first) ? first : undefined
      })
    const answers = (wanted: string): Promise<true> =>
      eventually(`${wanted} to answer at the VIP`, async () => {
        const args = ['--silent', '--insecure', '--max-time', '1', `https://${address}:6443/readyz`]
        return (await net.exec('client', 'curl', args)).stdout === wanted || undefined
      })
    /** Waits until each host knows that no API server is ready. */
    const noneIsReady = (): Promise<true> =>
      eventually('all API servers to be reported as not ready', async () => {
        const texts = await onAll(statusCommand.replace('status', 'members'))
        return texts.every(text => text.match(/readyz/g)?.length === names.length) || undefined
      })

    const servers = new Map<string, ReadinessServer>()
    for (const name of names) servers.set(name, await ReadinessServer.start(net, name))
    await onAll('cp -p /etc/carillon/service.conf before')
    await onAll(`echo ${'k'.repeat(32)} > gossip.key && ${keep}`)
    await onAll(commands.replace(/--hosts \S+/, `--hosts ${addresses.join()}`))
    await noneIsReady()
    const first = await owner()
    const other = names.find(name => name !== first) ?? ''
    await servers.get(other)?.answer(401)
    await owner(other)
    await answers(other)
    await servers.get(other)?.answer(0)
    await noneIsReady()
    expect(await owner()).toBe(other)
    await servers.get(first)?.answer(200)
    await owner(first)
    await answers(first)

    for (const server of servers.values()) server.end()
    await onAll(
      'cp -p before /etc/carillon/service.conf && systemctl daemon-reload && systemctl restart carillon',
    )
  })
}
