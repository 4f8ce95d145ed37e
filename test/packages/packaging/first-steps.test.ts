import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { elect } from '@carillon/core'
import { expect, it } from 'vitest'
import { libraryExample } from '../../repository/docs/support/readme.ts'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { must } from './support/install.ts'
import { readersProject } from './support/packed.ts'

/** The global setup writes the tarball here, and deletes the folder after the tests. */
const tarballFolder = dirname(readersProject)
const first = elect('10.0.0.100', [{ node: 'node-a' }, { node: 'node-b' }]) ?? ''
const second = first === 'node-a' ? 'node-b' : 'node-a'
const polling = { timeout: 60_000, interval: 200 }

const shell = (script: string, cwd: string): Promise<string> =>
  must('env', ['npm_config_prefer_offline=true', 'npm_config_audit=false', 'sh', '-ec', script], cwd)

describeLab("the README's example of the library", ['curl', 'openssl', 'unshare'], () => {
  it('prints the documented line on the owner, and on the standby after a failover', async () => {
    const { install, file, program, command, output, request } = libraryExample
    const cwd = mkdtempSync(join(tarballFolder, 'readme-'))
    await shell(`npm init --yes\n${install.replace('/path/to', tarballFolder)}`, cwd)
    writeFileSync(join(cwd, file), program)

    await using net = new LabNet('first')
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['10.0.0.1/24'])
    const printed = new Map<ChildProcess, string>()
    const start = async (name: string, address: string): Promise<ChildProcess> => {
      await net.host(name)
      await net.join('switch', name, [address])
      await net.ipIn(name, 'route', 'add', 'default', 'via', '10.0.0.1')
      const script = `hostname ${name}; exec ${command.replace(/^sudo /, '')} 2>&1`
      const node = net.spawn(name, 'unshare', ['--uts', 'sh', '-ec', script], { cwd })
      node.stdout?.on('data', (chunk: Buffer) => printed.set(node, `${printed.get(node) ?? ''}${chunk}`))
      return node
    }
    const answer = async (): Promise<string> =>
      (await net.exec('client', 'sh', ['-c', `${request} -sm 1`])).stdout

    const standby = await start(second, '10.0.0.2/24')
    await expect.poll(() => printed.get(standby), polling).toBe(output)
    // The elected node starts last, so its line proves that the nodes have joined.
    const owner = await start(first, '10.0.0.3/24')
    await expect.poll(() => printed.get(owner), polling).toBe(output)
    await expect.poll(answer, polling).toBe('hello\n')

    printed.clear()
    await net.ipIn(first, 'link', 'set', 'eth0', 'down')
    await expect.poll(() => printed.get(standby) ?? '', polling).toContain(output)
    await expect.poll(answer, polling).toBe('hello\n')
  })
})

it('the Kubernetes guide installs the command and the kubectl plugin', async () => {
  const prefix = mkdtempSync(join(tarballFolder, 'global-'))
  const [install] = snippets('docs/kubernetes/install.md', 'Install the command')
  const [generate] = snippets('docs/kubernetes/control-plane.md', 'Generate the manifest')
  await shell(`export npm_config_prefix=${prefix}\n${install}`, tarballFolder)
  expect(await shell(`bin/${generate}cat carillon-control-plane.yaml`, prefix)).toContain('kind: Pod')
  expect(await shell('bin/kubectl-carillon --help', prefix)).toContain('Usage: kubectl-carillon')
})
