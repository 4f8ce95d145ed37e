// Runs the real apt against a local source repository in place of the Debian mirror.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { missing } from '../../support/missing.ts'

const script = (path: string): string => new URL(`../../../scripts/${path}`, import.meta.url).href
const { copyleftNotice } = await import(script('image/copyleft.mjs'))
const { checkSourcesAreServed, writeImageSources } = await import(script('lib/image-sources.mjs'))
const { releaseReadme } = await import(script('lib/release-readme.mjs'))

let folder: string
const at = (path: string): string => join(folder, path)
const archive = (): string => at('image/carillon.tar')
const refusal = 'A release with --repository must include them.'

function write(path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), text, { mode })
}

/** Writes the root file system of an architecture, and returns the descriptor of its manifest. */
function writeImage(architecture: string, libcFields: string): { digest: string } {
  for (const [name, fields, copyright] of [
    ['nftables', 'Version: 1.0-1', 'License: GPL-2'],
    ['libnftables1', 'Source: nftables\nVersion: 1.0-1', 'License: GPL-2'],
    ['libc6', libcFields, 'the GNU Lesser General Public\nLicense'],
    ['libedit2', 'Source: libedit\nVersion: 3.1-1', 'License: BSD-3-clause'],
  ] as const) {
    write(`${architecture}/var/lib/dpkg/status.d/${name}`, `Package: ${name}\n${fields}\n`)
    write(`${architecture}/usr/share/doc/${name}/copyright`, copyright)
  }
  const [config, layer, manifest] = ['config', 'layer', 'manifest'].map(name => ({
    digest: `${architecture}:${name}`,
  }))
  write(`oci/blobs/${architecture}/config`, JSON.stringify({ architecture }))
  write(`oci/blobs/${architecture}/manifest`, JSON.stringify({ config, layers: [layer] }))
  execFileSync('tar', ['-czf', at(`oci/blobs/${architecture}/layer`), '-C', at(architecture), '.'])
  return manifest as { digest: string }
}

/** Adds source packages, given as `name version`, to the local repository. */
function serve(...sources: readonly string[]): void {
  const stanzas = sources.map(source => {
    const [name, version] = source.split(' ')
    const files = ['dsc', 'tar.xz'].map(extension => {
      const file = `${name}_${version}.${extension}`
      write(`mirror/${file}`, file)
      return ` ${createHash('sha256').update(file).digest('hex')} ${file.length} ${file}\n`
    })
    return `Package: ${name}\nBinary: ${name}\nVersion: ${version}\nChecksums-Sha256:\n${files.join('')}`
  })
  write('mirror/Sources', stanzas.join('\n'))
}

beforeEach(context => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-image-sources-'))
  const why = missing('dpkg-deb') ?? missing('zstd')
  context.skip(why !== undefined, why)

  const manifests = [
    writeImage('amd64', 'Source: glibc\nVersion: 2.36-1'),
    writeImage('arm64', 'Source: glibc (2.36-2)\nVersion: 2.36-2+b1'),
  ]
  write('oci/blobs/all/index', JSON.stringify({ manifests }))
  write('oci/index.json', JSON.stringify({ manifests: [{ digest: 'all:index' }] }))
  for (const name of ['image', 'mirror', 'lists/partial']) mkdirSync(at(name), { recursive: true })
  execFileSync('tar', ['-cf', archive(), '-C', at('oci'), 'index.json', 'blobs'])

  write('sources.list', `deb-src [trusted=yes] copy:${at('mirror')} ./\n`)
  const options = `-o Dir::Etc::sourcelist=${at('sources.list')} -o Dir::State::lists=${at('lists')}`
  write('bin/apt-get', `#!/bin/sh\nexec /usr/bin/apt-get "$@" ${options}\n`, 0o755)
  vi.stubEnv('PATH', [at('bin'), process.env.PATH].join(delimiter))
})
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

it("the notices name the source version of each GPL and LGPL package of the image's architecture", () => {
  const nftables = '  nftables 1.0-1 (libnftables1, nftables)'
  expect(copyleftNotice(at('amd64'))).toContain(`\n\n  glibc 2.36-1 (libc6)\n${nftables}\n\n`)
  expect(copyleftNotice(at('arm64'))).toContain(`\n\n  glibc 2.36-2 (libc6)\n${nftables}\n\n`)
})

it('downloads exactly those versions, for all architectures', async () => {
  serve('glibc 2.36-1', 'glibc 2.36-2', 'glibc 2.36-3', 'libedit 3.1-1', 'nftables 1.0-1')
  await checkSourcesAreServed()
  expect(await writeImageSources(archive(), { isRequired: true })).toBe(true)
  expect(readdirSync(at('image/sources')).sort()).toEqual(
    ['glibc_2.36-1', 'glibc_2.36-2', 'nftables_1.0-1'].flatMap(name => [`${name}.dsc`, `${name}.tar.xz`]),
  )
})

it('without sources on the mirror, a release for publication fails', async () => {
  await expect(checkSourcesAreServed()).rejects.toThrow(refusal)
  await expect(writeImageSources(archive(), { isRequired: true })).rejects.toThrow(refusal)
})

it('a newer version does not replace a source package that the mirror lacks', async () => {
  serve('glibc 2.36-1', 'glibc 2.36-3', 'nftables 1.0-1')
  await expect(writeImageSources(archive(), { isRequired: true })).rejects.toThrow(refusal)
})

it('after a failed download, a local release warns, keeps no partial sources, and continues', async () => {
  serve('glibc 2.36-1', 'glibc 2.36-2', 'nftables 1.0-1')
  rmSync(at('mirror/glibc_2.36-2.tar.xz'))
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {})
  expect(await writeImageSources(archive(), { isRequired: false })).toBe(false)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('The release continues without them.'))
  expect(existsSync(at('image/sources'))).toBe(false)
})

it("the release's README reports missing sources", () => {
  expect(releaseReadme('1.0.0', false)).toMatch(/`image\/sources`.*missing/)
  expect(releaseReadme('1.0.0', true)).toMatch(/`image\/sources`(?!.*missing)/)
})
