import { execFile } from 'node:child_process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

const observer = fileURLToPath(new URL('../../support/programs/config-hashes.mjs', import.meta.url))
const poll = { timeout: 60_000, interval: 200 }

/** A valid file, apart from `peers`. */
function randomFile(seed: number): string {
  const random = seededRandom(seed)
  const some = (fields: object) => Object.fromEntries(Object.entries(fields).filter(() => random() < 0.4))
  const pick = <T>(...list: readonly T[]): T => list[Math.floor(random() * list.length)] as T
  const addresses = Array.from({ length: 2 + Math.floor(6 * random()) }, (_, i) => ({
    address: pick(`10.77.0.${200 - 15 * i}`, `10.77.0.${100 + i}/24`, `fd77::${i + 1}:1`),
    // With a router in the file, most of these entries must state `bgp`.
    bgp: true,
    ...some({
      layer2: pick({}, { interfaces: ['eth1', 'eth0'] }),
      bgp: pick<unknown>(false, true, { communities: ['65000:1'] }, { localPref: 5, peers: 'tor' }),
      nodes: ['node-b', 'node-a'],
      preferredNodes: ['node-b'],
      healthCheck: pick<unknown>('/bin/true', ['/bin/true', '/bin/echo 1']),
      strictHealthCheck: pick(true, false),
      onMove: '/bin/true',
    }),
    ...(seed % 2 === 0 && i < 2 && { syncGroup: 'pair' }),
  }))
  const router = {
    address: '10.77.0.1',
    asn: 65_000,
    name: 'tor',
    ...some({ password: 1234, bfd: true, dualStack: true }),
  }
  const settings = some({
    sticky: pick(true, false),
    holdDownMs: pick(0, 2000),
    whenIsolated: 'announce',
    checkOwners: pick(true, false),
    layer2: { rounds: 2 },
    profile: 'fast',
    hooksPerGroup: true,
    onRelease: '/bin/true',
  })
  const fields = { ...settings, bgp: { asn: 65_001, peers: [router] }, addresses }
  return Object.entries(fields)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
    .join('\n')
}

describeLab('the configuration file', ['curl', 'nft'], () => {
  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'gives the output of dbd49fee and the hash of the previous release for the random file %i',
    async seed => {
      const old = await buildRelease('dbd49fee')
      await using site = await FileHosts.build('same')
      await site.write(randomFile(seed))
      const print = async (program: string, flag: string) =>
        (
          await promisify(execFile)(process.execPath, [
            program,
            'run',
            '--config',
            site.path,
            '--garp-refresh',
            '5000',
            flag,
          ])
        ).stdout
      expect(await print(bin, '--print-config')).toBe(await print(old, '--print-config'))
      const withoutNames = (await print(bin, '--print-manifests')).replaceAll(
        '    carillon.io/sync-group-name: pair\n',
        '',
      )
      expect(withoutNames).toBe(await print(old, '--print-manifests'))

      site.launch('node-a', await buildRelease(previousRelease.commit))
      site.launch('node-b')
      await site.lab.waitForCluster()
      const { stdout } = await site.lab.client(
        process.execPath,
        observer,
        site.lab.address('node-b'),
        site.lab.keyFile,
      )
      const [first, ...rest] = stdout.trim().split('\n')
      expect([first, ...rest]).toEqual([expect.stringMatching(/^[\da-f]{16}$/), first])
    },
  )

  it('loses no request and leaves no wrong role while a named sync group is upgraded from the previous release', {
    timeout: 300_000,
  }, async () => {
    const released = await buildRelease(previousRelease.commit)
    await using site = await FileHosts.build('named')
    const { lab } = site
    const entries = ['10.77.0.240', '10.77.0.241'].map(
      address => `  - { address: ${address}, syncGroup: gateway }`,
    )
    for (const node of lab.nodes) await serveWeb(lab.net, node)
    await site.start(`hooksPerGroup: true\n${site.roleHooks}\naddresses:\n${entries.join('\n')}`, released)
    const roles = async () => {
      const [calls, holders] = [await site.calls(), await site.holders('10.77.0.241')]
      return lab.nodes
        .map(node => `${holders.includes(node)} ${calls[node]?.at(-1)?.startsWith('master') === true}`)
        .sort()
    }
    const expectRoles = () => expect.poll(roles, poll).toEqual(['false false', 'true true'])
    await expectRoles()
    const { failures, answered } = await requestsWhile(lab.net, 'client', 'http://10.77.0.241/', async () => {
      for (const program of [bin, released])
        for (const node of lab.nodes) {
          await lab.stop(node)
          site.launch(node, program)
          await lab.waitForCluster()
          await pause(4000)
          await expectRoles()
        }
    })
    expect([failures, answered > 0]).toEqual([[], true])

    // The role file of a released owner that has crashed leads to its release hook.
    const [owner = ''] = await site.holders('10.77.0.241')
    await lab.stop(owner, 'SIGKILL')
    const other = lab.nodes.find(node => node !== owner)
    await site.write(
      `hooksPerGroup: true\n${site.roleHooks}\naddresses:\n${entries.join('\n').replaceAll(' }', `, nodes: [${other}] }`)}`,
    )
    site.launch(owner)
    await expect.poll(async () => (await site.calls())[owner]?.at(-1), poll).toBe('backup 10.77.0.240')
  })

  it('and the role file of dbd49fee lead to the release hook of an owner that has crashed', async () => {
    await using site = await FileHosts.build('roles')
    const { lab } = site
    const fileFor = (owner: string) =>
      `${site.roleHooks}\naddresses:\n  - { address: 10.77.0.240, nodes: [${owner}] }`
    const lastCallOf = async (node: string) => (await site.calls())[node]?.at(-1)
    await site.start(fileFor('node-a'), await buildRelease('dbd49fee'))
    await expect.poll(() => lastCallOf('node-a'), poll).toMatch(/^master 10\.77\.0\.240/)
    await lab.stop('node-b')
    await lab.stop('node-a', 'SIGKILL')

    await site.start(fileFor('node-b'))
    await expect.poll(() => lastCallOf('node-a'), poll).toBe('backup 10.77.0.240')
    await expect.poll(() => site.holders('10.77.0.240'), poll).toEqual(['node-b'])
  })
})
