import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { afterAll, expect, it } from 'vitest'
import { freePort } from '../../support/free-port.ts'

const group = fileURLToPath(new URL('../../../packages/group/dist/index.js', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'carillon-bundled-'))
afterAll(() => rmSync(folder, { recursive: true }))

it.each(['esm', 'cjs'] as const)(
  'a program bundled by esbuild (%s) runs and suggests --external:carillon',
  async format => {
    const source = join(folder, `${format}.js`)
    const outfile = join(folder, `${format}-bundle.${format === 'esm' ? 'mjs' : 'cjs'}`)
    const bind = JSON.stringify({ address: '127.0.0.1', port: await freePort() })
    writeFileSync(
      source,
      `import { join } from ${JSON.stringify(group)}
join({ name: 'a', bind: ${bind} }).then(async group => {
  process.stdout.write(group.owner('key'))
  await group.leave()
})`,
    )
    await build({ entryPoints: [source], outfile, format, bundle: true, platform: 'node', logLevel: 'error' })
    const { status, stdout, stderr } = spawnSync(process.execPath, [outfile], { encoding: 'utf8' })
    expect({ status, stdout }).toEqual({ status: 0, stdout: 'a' })
    expect(stderr).toContain('--external:carillon')
  },
)
