import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { arch, env, execPath, getuid } from 'node:process'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { missing } from '../../support/missing.ts'
import { run } from './support/packed.ts'

const folder = mkdtempSync(join(tmpdir(), 'carillon-image-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), text)
}

it.skipIf(arch !== 'x64' || getuid?.() !== 0)(
  'the image contains only node, nft and carillon as executables, and carillon starts without a shell',
  async context => {
    const why = missing('nft')
    context.skip(why !== undefined, why)
    // This machine stands in for the base image, and a one-line script for the program.
    for (const name of ['etc', 'usr/lib', 'usr/sbin', 'usr/share', 'var']) {
      mkdirSync(dirname(join(folder, 'system', name)), { recursive: true })
      symlinkSync(`/${name}`, join(folder, 'system', name))
    }
    write('system/usr/local/LICENSE', 'text')
    mkdirSync(join(folder, 'system/usr/local/bin'))
    symlinkSync(execPath, join(folder, 'system/usr/local/bin/node'))
    write('program/LICENSE', 'text')
    write('program/THIRD-PARTY-NOTICES.txt', 'text')
    write('program/node_modules/one/package.json', '{}')
    write('program/packages/sockets/prebuilds/linux-arm64/sockets.glibc.node', '')
    write('program/packages/sockets/prebuilds/linux-x64/sockets.glibc.node', '')
    write('program/packages/cli/package.json', '{ "type": "module" }')
    const started = "#!/usr/bin/env node\nconsole.log('started', import.meta.filename, process.argv[2])\n"
    write('program/packages/cli/bin/carillon.js', started)

    const script = fileURLToPath(new URL('../../../scripts/image/root.mjs', import.meta.url))
    const words = ['system', 'program', 'root'].map(name => join(folder, name))
    execFileSync(execPath, [script, ...words])

    const root = join(folder, 'root')
    const programs = execFileSync('find', [root, '-type', 'f', '-perm', '/111', '-printf', '%P\n'], {
      encoding: 'utf8',
    })
    // Libraries may have the executable bit.
    const others = programs.split('\n').filter(path => path !== '' && !path.startsWith('lib'))
    expect(others.sort()).toEqual([
      'carillon/packages/cli/bin/carillon.js',
      'usr/local/bin/nft',
      'usr/local/bin/node',
    ])
    expect(readdirSync(join(root, 'usr/share/common-licenses'))).toContain('GPL-2')
    const notices = readFileSync(join(root, 'carillon/THIRD-PARTY-NOTICES.txt'), 'utf8')
    for (const name of ['libc6:amd64', 'libnftnl11:amd64', 'libxtables12:amd64', 'nftables']) {
      const format = `--showformat=$\{source:Package} $\{source:Version}`
      expect(notices).toContain(`\n  ${execFileSync('dpkg-query', ['--show', format, name])} (`)
    }
    expect(readdirSync(join(root, 'carillon/packages/sockets/prebuilds'))).toEqual(['linux-x64'])
    const nobody = ['--userspec=65534:65534', root, '/usr/local/bin/carillon', 'status']
    expect(await run('chroot', nobody, { cwd: folder, env: { PATH: env.PATH } })).toMatchObject({
      printed: 'started /carillon/packages/cli/bin/carillon.js status\n',
      code: 0,
    })
  },
)
