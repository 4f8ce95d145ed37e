import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const guide = readFileSync(join(repository, 'docs/hosts/install.md'), 'utf8')
const [, section = ''] = guide.split('## Other distributions\n')
const [, unit = ''] = /```ini\n(.*?)```/s.exec(section) ?? []
const [, install = ''] = /```sh\n(.*?)```/s.exec(section) ?? []
const [, path = ''] = /as `(\/etc\/systemd\/system\/.*?)`/.exec(section) ?? []
const names = ['host-a', 'host-b']

describeLab('systemd unit from the guide, for hosts without a package', ['curl', 'nsenter'], () => {
  const net = new LabNet('unit')
  const hosts = new Map<string, SystemdHost>()
  let folder = ''
  const onAll = (line: string): Promise<string[]> =>
    Promise.all([...hosts.values()].map(host => host.must(line)))
  /** Waits until a host that satisfies `accept` serves a request, and returns its name. */
  const answer = (accept: (name: string) => boolean = () => true): Promise<string> =>
    eventually('a host to answer', async () => {
      const { stdout } = await net.exec('client', 'curl', ['-sm', '2', 'http://192.168.1.240/'])
      const name = stdout.trim()
      return names.includes(name) && accept(name) ? name : undefined
    })

  beforeAll(async () => {
    // The hosts can read the checkout but cannot reach a registry, so fill an npm cache for them.
    folder = mkdtempSync(join(repository, 'node_modules/.cache/carillon-unit-'))
    const pack = `import { packJoined } from '${repository}scripts/lib/pack-joined.mjs'; console.log(await packJoined('${folder}'))`
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', pack])
    const tarball = stdout.trim()
    const cache = join(folder, 'npm')
    const args = ['install', '--global', '--prefix', join(folder, 'first'), '--cache', cache, tarball]
    await promisify(execFile)('npm', args)
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    for (const [i, name] of names.entries()) {
      await net.host(name)
      await net.join('switch', name, [`192.168.1.${i + 1}/24`])
      await serveWeb(net, name)
      hosts.set(name, await SystemdHost.start(net, name, tarball))
    }
    const seen = cache.replace(repository, '/srv/checkout/')
    await onAll(`printf 'offline=true\\ncache=%s\\n' ${seen} > .npmrc`)
  })

  afterAll(async () => {
    await net[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })

  it('serves the VIP after the installation steps of the guide', async () => {
    await onAll(`echo ${'k'.repeat(44)} > gossip.key\ncat > ${path} <<'END'\n${unit}END\n${install}`)
    await answer()
    await eventually('both hosts to be members', async () => {
      // A host may still be starting.
      const alive = await onAll('carillon members --json || true')
      return alive.every(text => names.every(name => text.includes(name))) || undefined
    })
    expect(await onAll('systemctl is-enabled carillon')).toEqual(['enabled', 'enabled'])
  })

  it('restarts after a crash, and hands the VIP over when it is stopped', async () => {
    const owner = await answer()
    const host = hosts.get(owner)
    const pid = 'systemctl show -p MainPID --value carillon'
    const first = await host?.must(pid)
    await host?.must(`kill -9 ${first}`)
    await eventually('systemd to restart the service', async () => {
      const next = await host?.must(pid)
      return (next !== '0' && next !== first) || undefined
    })
    const last = await answer()
    await hosts.get(last)?.must('systemctl stop carillon')
    expect(await answer(name => name !== last)).not.toBe(last)
  })
})
