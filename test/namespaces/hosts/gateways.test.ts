import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const build = () => SpeakerLab.build('gateway', { nodes: ['node-a'], manifests: '' })

describeLab('a VIP of --address', ['arping', 'ping'], () => {
  it('is learned by a gateway that ignores gratuitous ARP', async () => {
    await using lab = await build()
    await lab.addHost('gateway', ['10.77.0.250/24'])
    await lab.net.sysctl('gateway', { 'net.ipv4.conf.all.drop_gratuitous_arp': 1 })
    await lab.net.ipIn(
      'gateway',
      'neigh',
      'add',
      vip,
      'lladdr',
      '02:00:00:00:00:99',
      'dev',
      'eth0',
      'nud',
      'stale',
    )
    await lab.net.ipIn('node-a', 'route', 'replace', 'default', 'via', '10.77.0.250')
    await lab.start(['node-a'], ['--address', vip])
    await expect.poll(() => lab.net.ipIn('gateway', 'neigh', 'show', vip)).toContain(await lab.mac('node-a'))
  })

  it('is answered only in its subnet, or on its own interface', async () => {
    await using lab = await build()
    await lab.addHost('isp', ['203.0.113.1/24'], 'wan')
    await lab.addLink('node-a', 'eth1', ['203.0.113.11/24'], 'wan')
    await lab.start(['node-a'], ['--address', vip, '--address', '198.51.100.1/24%eth1'])
    const answered = (host: string) =>
      Promise.all(
        [vip, '198.51.100.1'].map(
          async address => (await lab.net.exec(host, 'arping', ['-fw2', '-I', 'eth0', address])).code === 0,
        ),
      )
    expect(await answered('client')).toEqual([true, false])
    expect(await answered('isp')).toEqual([false, true])
  })

  it.each([0, 1])('has the Router flag only if its host forwards: %i', async forwarding => {
    await using lab = await build()
    await lab.net.sysctl('node-a', { 'net.ipv6.conf.all.forwarding': forwarding })
    await lab.start(['node-a'], ['--address', 'fe80::1%eth0'])
    const entry = () =>
      lab
        .client('ping', '-c1', '-W1', 'fe80::1%eth0')
        .then(() => lab.net.ipIn('client', 'neigh', 'show', 'fe80::1'))
    await expect.poll(entry).toContain(await lab.mac('node-a'))
    expect((await entry()).includes('router')).toBe(forwarding === 1)
  })

  it('has a fault while its hook is missing or fails, and none for a hook that starts a daemon', async () => {
    await using lab = await build()
    const hook = join(lab.folder, 'hook')
    await lab.start(['node-a'], ['--address', vip, '--on-move', `${hook} secret`])
    const faults = () =>
      expect.poll(async () => (await lab.status('node-a'))?.faults?.map(({ message }) => message), {
        timeout: 20_000,
      })
    expect(lab.log('node-a')).toContain(`--on-move: ${hook} does not exist`)
    await writeFile(hook, '#!/bin/sh\necho no route >&2; exit 3', { mode: 0o755 })
    await faults().toEqual([`the move hook on node-a fails for ${vip}: ${hook} exited with code 3: no route`])
    expect(await lab.run('node-a', 'curl', '-s', 'http://127.0.0.1:7472/metrics')).toContain(
      'carillon_address_faults{code="hook"} 1',
    )
    await writeFile(hook, '#!/bin/sh\nsleep 60 &')
    await faults().toEqual([])
  })
})
