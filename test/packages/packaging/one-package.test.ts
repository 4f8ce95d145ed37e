import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { nodes } from '../../support/nodes.ts'
import { expectWorking, must, project } from './support/install.ts'

const repository = fileURLToPath(new URL('../../../', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'carillon-install-'))
const { version } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8'))
const tarball = join(folder, `carillon-${version}.tgz`)

let instructions: string
beforeAll(async () => {
  instructions = await must('npm', ['run', 'pack', '--', folder], repository)
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe('the carillon package', () => {
  it('installs from its tarball and works under each supported Node version', async () => {
    const cwd = project(join(folder, 'whole'))
    await must('npm', ['install', tarball], cwd)
    for (const { path } of nodes) await expectWorking(cwd, await path())
  })

  it('installs without a warning about the Node version', async () => {
    const cwd = project(join(folder, 'strict'))
    expect(await must('npm', ['install', '--engine-strict', tarball], cwd)).not.toMatch(/warn/i)
  })

  it('adds at most 12 packages, and none has an install script', async () => {
    const cwd = project(join(folder, 'count'))
    await must('npm', ['install', tarball], cwd)
    const { packages } = JSON.parse(readFileSync(join(cwd, 'package-lock.json'), 'utf8'))
    const added = Object.keys(packages).filter(path => path !== '')
    expect(added).toContain('node_modules/carillon')
    expect(added.length, added.join(' ')).toBeLessThanOrEqual(12)
    expect(added.filter(path => packages[path].hasInstallScript)).toEqual([])
  })

  it('has the same classes through every entry point', async () => {
    const cwd = project(join(folder, 'classes'))
    await must('npm', ['install', tarball], cwd)
    const program = `
      const [main, core, runtime] = await Promise.all(['', '/core', '/runtime'].map(path => import('carillon' + path)))
      const error = await import('carillon/arp').then(({ decodeArp }) => decodeArp(new Uint8Array(1))).catch(error => error)
      console.log([main, core, runtime].every(({ CarillonError }) => error instanceof CarillonError))`
    expect(await must(process.execPath, ['--input-type=module', '--eval', program], cwd)).toBe('true\n')
  })
})

it('every package but @carillon/library has a tarball of its own', () => {
  const names = readdirSync(join(repository, 'packages')).filter(name => name !== 'library')
  const tarballs = readdirSync(join(folder, 'npm')).filter(file => file.endsWith('.tgz'))
  expect(tarballs.sort()).toEqual(names.map(name => `carillon-${name}-${version}.tgz`).sort())
})

it('the printed command installs @carillon/group with the packages that it needs', async () => {
  const cwd = project(join(folder, 'group'))
  const [, command = 'false'] = /^@carillon\/group:\n(.*)/m.exec(instructions) ?? []
  // A missing tarball must fail, and not be looked up in a registry.
  await must('sh', ['-c', `${command} --offline`], cwd)
  const program = "console.log(typeof (await import('@carillon/group')).join)"
  expect(await must(process.execPath, ['--input-type=module', '--eval', program], cwd)).toBe('function\n')
})

it.each([
  ['cron-job', 'start', /^no run was missed/m],
  ['custom-announcer', 'test', /^# fail 0$|^ℹ fail 0$/m],
  ['job-queue', 'start', /^all jobs are done/m],
  ['testing-a-controller', 'start', /^web has 192\.0\.2\.1\napi has 192\.0\.2\.2\n2 writes$/m],
  ['web-servers', 'start', /^server-1 is killed.*\n(\/\w+ has \d+ visits on server-[23]\n){4}/m],
])('the %s example runs outside the repository with two commands', async (name, then, printed) => {
  const cwd = join(folder, name)
  cpSync(join(repository, 'examples', name), cwd, {
    recursive: true,
    filter: path => !/\/(node_modules|dist|package-lock\.json)$/.test(path),
  })
  await must('npm', ['install', tarball], cwd)
  expect(await must('npm', [then], cwd)).toMatch(printed)
})
