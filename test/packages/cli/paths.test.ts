import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { asYaml, carillon } from './carillon.ts'
import { l2, node, pool, service } from './manifests.ts'

const lan = asYaml([pool('lan', ['10.0.0.0/29']), l2()])
const web = asYaml([service('web'), node('node-a')])

let folder: string
const at = (name: string): string => join(folder, name)

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-paths-'))
  writeFileSync(at('lan.yaml'), lan)
  writeFileSync(at('web.yaml'), web)
})

afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

const validate = (...words: readonly string[]): Promise<unknown> => carillon('validate', ...words)
const valid = { code: 0, out: 'valid', err: '' }

/** Mocks standard input with `text`, or as a terminal if `text` is undefined. */
const input = (text?: string): unknown =>
  vi
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(
      (text === undefined
        ? { isTTY: true }
        : Readable.from(text === '' ? [] : [Buffer.from(text)])) as typeof process.stdin,
    )

describe('kubectl-style manifest arguments', () => {
  it.each<readonly [string, () => readonly string[]]>([
    ['as positional arguments', () => [at('lan.yaml'), at('web.yaml')]],
    ['by -f', () => ['-f', at('lan.yaml'), '-f', at('web.yaml')]],
    [
      'by --filename, followed by a positional argument',
      () => [`--filename=${at('lan.yaml')}`, at('web.yaml')],
    ],
    ['by --manifests, as a shell expands *.yaml', () => ['--manifests', at('lan.yaml'), at('web.yaml')]],
    ['by directory', () => [folder]],
    [
      'by several paths to the same file',
      () => {
        symlinkSync(at('lan.yaml'), at('link.yml'))
        return [at('lan.yaml'), relative('.', at('lan.yaml')), at('link.yml'), folder, `${folder}/.`]
      },
    ],
  ])('reads manifests given %s', async (_, words) => {
    const named = words()
    expect(await validate(...named)).toEqual(valid)
    expect((await carillon('plan', ...named)).out).toMatch(
      /^default\/web +assigned +10\.0\.0\.0 +lan +node-a$/m,
    )
  })

  it('carillon drain accepts manifests before or after the node name', async () => {
    for (const words of [
      ['node-a', '--manifests', at('lan.yaml'), at('web.yaml')],
      ['--manifests', at('lan.yaml'), at('web.yaml'), 'node-a'],
      ['node-a', folder],
    ]) {
      const answer = await carillon('drain', '--standalone', '--json', ...words)
      expect(JSON.parse(answer.out)).toMatchObject({ node: 'node-a', addresses: [{ address: '10.0.0.0' }] })
    }
  })

  it('reads subdirectories only with -R or --recursive', async () => {
    mkdirSync(at('more'))
    writeFileSync(join(at('more'), 'POOL.YAML'), asYaml([pool('second', ['10.1.0.0/29'])]))
    expect((await carillon('plan', folder)).out).not.toContain('second')
    for (const flag of ['-R', '--recursive'])
      expect((await carillon('plan', flag, folder)).out).toContain('second')
  })
})

describe('standard input', () => {
  it.each([[], ['-'], ['-f', '-'], ['--manifests', '-']])(
    'reads standard input with %j',
    async (...words) => {
      input(lan + web)
      expect(await validate(...words)).toEqual(valid)
    },
  )

  it('combines standard input with files', async () => {
    input(lan)
    expect(await validate('-', at('web.yaml'))).toEqual(valid)
  })

  it.each([
    ['a terminal', undefined],
    ['empty', ''],
  ])('requires a file if standard input is %s', async (_, text) => {
    input(text)
    expect(await validate()).toMatchObject({
      code: 2,
      out: '',
      err: expect.stringMatching(/^carillon: specify a configuration file [^\n]+$/),
    })
  })
})

it('warns by name about each path that contains no objects', async () => {
  mkdirSync(at('none'))
  writeFileSync(at('empty.yaml'), '')
  const nothing = `warning: ${at('none')}, ${at('empty.yaml')}: there are no Kubernetes objects of the kinds that Carillon reads`
  expect(await validate(folder, at('none'), at('empty.yaml'))).toMatchObject({ code: 0, err: nothing })
})

it('rejects an oversized file without reading it and still loads the other files', async () => {
  writeFileSync(at('large.yaml'), '')
  truncateSync(at('large.yaml'), 2 ** 40)
  const { code, out, err } = await carillon('plan', folder)
  expect(code).toBe(1)
  expect(err).toContain('large.yaml: has more than 128 MiB: split it into several files')
  expect(out).toContain('default/web')
})
