import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { describe, expect, it } from 'vitest'
import { filesOf, packages } from './support/packed.ts'

describe.each(packages)('the tarball of $name', published => {
  const bytes = readFileSync(published.tarball)

  it('passes publint', async () => {
    const tarball = new Uint8Array(bytes).buffer
    const { messages, pkg } = await publint({ pack: { tarball }, strict: true })
    expect(messages.map(message => formatMessage(message, pkg))).toEqual([])
  })

  it('has correct types for every ESM resolution mode', async () => {
    const result = await checkPackage(createPackageFromTarballData(new Uint8Array(bytes)))
    if (!result.types) throw new Error('it has no types')
    // The packages are deliberately ESM-only, so ignore problems with CommonJS and with resolvers that lack
    // `exports`.
    const problems = result.problems.filter(
      problem =>
        problem.kind !== 'CJSResolvesToESM' &&
        !('resolutionKind' in problem && problem.resolutionKind === 'node10'),
    )
    expect(problems).toEqual([])
  })

  it('has a README that links only to its own files and to URLs', () => {
    const readme = execFileSync('tar', ['-xzOf', published.tarball, 'package/README.md'], {
      encoding: 'utf8',
    })
    const targets = Array.from(readme.matchAll(/\]\((?!https?:|#)([^)#\s]+)/g), ([, target = '']) => target)
    expect(readme).toContain(`# ${published.name}`)
    expect(targets.filter(target => !filesOf(published).includes(target))).toEqual([])
  })

  it('contains only runtime files and the sources that source maps refer to', () => {
    const files = filesOf(published)
    expect(files).toEqual(expect.arrayContaining(['LICENSE', 'README.md', 'package.json', 'dist/index.js']))
    const odd = files.filter(
      file =>
        !/^(LICENSE|THIRD-PARTY-NOTICES\.txt|README\.md|package\.json)$/.test(file) &&
        !/^dist\/.*\.(js|d\.ts)(\.map)?$/.test(file) &&
        !/^src\/.*\.ts$/.test(file) &&
        !(
          published.short === 'cli' &&
          /^(bin\/(kubectl-)?carillon\.js|dist\/commit|dist\/bundle\/(program|(start-)?thread)\.cjs)$/.test(
            file,
          )
        ) &&
        !(published.short === 'web' && file.startsWith('dist/bundle/')) &&
        !(published.short === 'sockets' && /^(native\/.*\.(cc|h)|scripts\/build-native\.mjs)$/.test(file)) &&
        !(published.short === 'sockets' && /^include\/(\w+\.h|COPYING)$/.test(file)) &&
        !(published.short === 'sockets' && /^prebuilds\/linux-[a-z0-9]+\/sockets\.glibc\.node$/.test(file)),
    )
    expect(odd).toEqual([])
    expect(files.filter(file => /\.test\.|fixtures|support\//.test(file))).toEqual([])
    const sources = new Set(files.filter(file => file.startsWith('src/')))
    const maps = files.filter(file => file.endsWith('.js.map'))
    const missing = maps.filter(
      map => !sources.has(map.replace(/^dist\//, 'src/').replace(/\.js\.map$/, '.ts')),
    )
    expect(missing).toEqual([])
  })

  // pnpm 11 fails on an install script that the user has not approved. A binding.gyp implies such a script.
  it('has no install script', () => {
    const text = execFileSync('tar', ['-xzOf', published.tarball, 'package/package.json'], {
      encoding: 'utf8',
    })
    const scripts = Object.keys(JSON.parse(text).scripts ?? {})
    expect(scripts.filter(name => /^(pre|post)?install$/.test(name))).toEqual([])
    expect(filesOf(published)).not.toContain('binding.gyp')
  })

  it('has exact versions for all dependencies, no workspace references', () => {
    const text = execFileSync('tar', ['-xzOf', published.tarball, 'package/package.json'], {
      encoding: 'utf8',
    })
    const { dependencies, devDependencies, optionalDependencies } = JSON.parse(text) as {
      readonly dependencies: Readonly<Record<string, string>>
      readonly devDependencies?: Readonly<Record<string, string>>
      readonly optionalDependencies?: Readonly<Record<string, string>>
    }
    for (const range of Object.values({ ...dependencies, ...devDependencies, ...optionalDependencies }))
      expect(range).toMatch(/^\d+\.\d+\.\d+(-[\w.]+)?$/)
  })
})

it('the prebuilt addon needs only libc, and no newer glibc than Node itself (2.28)', () => {
  const sockets = packages.find(({ short }) => short === 'sockets')
  if (!sockets) throw new Error('there is no package sockets')
  const prebuilt = filesOf(sockets).filter(file => file.endsWith('.node'))
  expect(prebuilt).toContain(`prebuilds/linux-${process.arch}/sockets.glibc.node`)
  for (const file of prebuilt) {
    const addon = execFileSync('tar', ['-xzOf', sockets.tarball, `package/${file}`], { encoding: 'latin1' })
    const versions = [...addon.matchAll(/GLIBC_(\d+)\.(\d+)/g)].map(([, major, minor]) => [
      major,
      Number(minor),
    ])
    expect(versions.length).toBeGreaterThan(0)
    for (const [major, minor] of versions) expect([major, Math.max(28, Number(minor))]).toEqual(['2', 28])
    expect([...addon.matchAll(/\blib[a-z+]+\.so\.\d+/g)].map(([name]) => name)).toEqual(['libc.so.6'])
  }
})
