// This test compiles MetalLB, which takes minutes with an empty Go cache, so it runs only on request:
import type { ChildProcess } from 'node:child_process'
import { execPath } from 'node:process'
import { beforeAll, expect, it } from 'vitest'
import { metallbSpeaker, startMetallbSpeaker } from '../../support/cluster/metallb.ts'
import { inDefault, inSystem, KubeLab } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, node, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { ReadinessServer } from '../../support/lab/readiness-server.ts'
import { bin } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c'] as const
const [first, second] = nodes
const vip = '10.77.0.200'
const served = ['10.77.0.100', '10.77.0.101', '10.77.0.102', '10.77.0.103']

describeLab('control-plane VIP alongside MetalLB speakers', ['go', 'arping'], () => {
  let program = ''
  // The first compile takes minutes.
  beforeAll(() => {
    program = metallbSpeaker()
  })

  it('the control-plane VIP and the Service IPs fail over independently, in either start order', async () => {
    const services = served.map((ip, i) => {
      const status = `status: { loadBalancer: { ingress: [{ ip: ${ip} }] } }\n`
      return inDefault(service(`web-${i}`, { addresses: [ip] }) + status + endpoints(`web-${i}`, ...nodes))
    })
    const configuration = [inSystem(pool('lan', '10.77.0.100-10.77.0.120')), inSystem(l2('all'))]
    const objects = [...nodes.map(name => node(name)), ...configuration, ...services]
    await using lab = await KubeLab.build('beside', nodes, objects, { gossip: 'fast' })
    const { net } = lab.speakers

    const hosts = nodes.map(name => lab.addressOf(name)).join()
    const words = ['control-plane', '--systemd', '--address', vip, '--hosts', hosts, ...lab.speakers.keyFlags]
    const { stdout: settings } = await lab.speakers.carillon('client', ...words)
    const [, options = ''] = /CARILLON_OPTIONS=([^"]*)"/.exec(settings) ?? []
    const startPlanes = (): readonly ChildProcess[] =>
      nodes.map(name =>
        net.spawn(name, execPath, [bin, 'run', '--node', name, ...options.split(' ')], { stdio: 'ignore' }),
      )
    /** Returns the single host that answers ARP for each Service IP. */
    const serviceOwners = (accept?: (host: string) => boolean): Promise<readonly string[]> =>
      Promise.all(served.map(ip => lab.answeredBy(ip, accept)))
    const isFirst = (host: string): boolean => host === first
    const isSecond = (host: string): boolean => host === second

    const servers = new Map<string, ReadinessServer>()
    for (const name of nodes) servers.set(name, await ReadinessServer.start(net, name))
    await servers.get(first)?.answer(200)
    const planes = startPlanes()
    await lab.answeredBy(vip, isFirst)
    const speakers = new Map(nodes.map(name => [name as string, startMetallbSpeaker(lab, program, name)]))
    const [lost = ''] = await serviceOwners()

    // A MetalLB speaker fails: the control-plane VIP does not move.
    speakers.get(lost)?.kill('SIGKILL')
    const left = await serviceOwners(host => host !== lost)
    await lab.answeredBy(vip, isFirst)

    // An API server becomes unready: the Service IPs do not move.
    await servers.get(second)?.answer(200)
    await servers.get(first)?.answer(500)
    await lab.answeredBy(vip, isSecond)
    expect(await serviceOwners()).toEqual(left)

    // Reverse start order: Carillon starts while MetalLB is running.
    for (const plane of planes) plane.kill()
    await lab.waitForNoResponder(vip)
    expect(await serviceOwners()).toEqual(left)
    startPlanes()
    await lab.answeredBy(vip, isSecond)
    expect(await serviceOwners()).toEqual(left)
  })
})
