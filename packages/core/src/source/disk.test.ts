import { linkSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { manifestsOnDisk } from './disk.ts'

let folder: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-disk-'))
  mkdirSync(join(folder, 'more/.git'), { recursive: true })
  for (const name of ['b.json', 'a.YAML', 'c.txt', '.d.yaml', 'more/e.yml', 'more/.git/f.yaml'])
    writeFileSync(join(folder, name), '')
})

afterEach(() => rmSync(folder, { recursive: true }))

const names = async (recursive?: boolean): Promise<readonly string[]> => {
  const files = await manifestsOnDisk([folder], recursive === undefined ? {} : { recursive }).read()
  return files.map(({ path }) => relative(folder, path))
}

it('lists the manifests of a folder by extension, and of sub-folders if recursive', async () => {
  expect(await names()).toEqual(['a.YAML', 'b.json'])
  expect(await names(true)).toEqual(['a.YAML', 'b.json', 'more/e.yml'])
})

it('rejects a dangling symlink in a folder', async () => {
  symlinkSync('nowhere', join(folder, 'z.yaml'))
  await expect(names()).rejects.toMatchObject({
    code: 'SOURCE_UNREADABLE',
    message: expect.stringContaining('z.yaml'),
  })
})

it('reports a binary file as a problem with its location', async () => {
  writeFileSync(join(folder, 'b.json'), Buffer.from('# \xfc', 'latin1'))
  const [, file] = await manifestsOnDisk([folder]).read()
  expect(file?.problem).toMatchObject({ code: 'unreadableFile', place: { line: 1, column: 3 } })
})

it('notices a write that raises no event in the folder, as through a hard link or a bind mount', async () => {
  const outside = join(folder, 'b.json')
  linkSync(outside, join(folder, 'more/linked.json'))
  const changed = vi.fn()
  onTestFinished(await manifestsOnDisk([join(folder, 'more')]).watch(changed))

  writeFileSync(outside, '{}')

  await expect.poll(() => changed.mock.calls.length).toBeGreaterThan(0)
})
