import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { nodes } from '../../support/nodes.ts'
import { expectImportable } from './support/install.ts'
import { type Published, packages, project } from './support/packed.ts'

interface Packing {
  install(what: {
    readonly project: string
    readonly tarballs: readonly string[]
    readonly node: string
  }): Promise<string>
}

const { install } = (await import(new URL('../../../scripts/lib/pack.mjs', import.meta.url).href)) as Packing

const importable = ({ name, exports }: Published): readonly string[] =>
  exports.map(path => `${name}${path.slice(1)}`)

const everything = packages.flatMap(importable)

describe.each(nodes)('under Node $release, without a compiler', ({ release, path }) => {
  it('every entry point can be imported, and the addon works', async () => {
    await expectImportable(everything, project, await path())
  })

  if (release !== process.versions.node) {
    const folder = `${project}-${release}`
    afterAll(() => rmSync(folder, { recursive: true, force: true }))

    // Packages with many third-party dependencies are installed only once, under the Node version that runs
    // the tests.
    const light = packages.filter(({ short }) => !['cli', 'group', 'kubernetes'].includes(short))

    it('npm installs the packages into an empty project', async () => {
      await install({ project: folder, tarballs: light.map(one => one.tarball), node: await path() })
      await expectImportable(light.flatMap(importable), folder, await path())
    })
  }
})

it('the core packages have only the expected third-party dependencies', () => {
  const lock = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, { readonly dependencies?: Readonly<Record<string, string>> }>>
  }
  const needs = (name: string, seen = new Set<string>()): Set<string> => {
    for (const one of Object.keys(lock.packages[`node_modules/${name}`]?.dependencies ?? {}))
      if (!seen.has(one)) needs(one, seen.add(one))
    return seen
  }
  const foreign = (name: string): readonly string[] =>
    [...needs(name)].filter(one => !one.startsWith('@carillon/')).sort()
  expect(foreign('@carillon/core')).toEqual([
    '@exodus/bytes',
    'argparse',
    'chokidar',
    'eventemitter3',
    'ip-address',
    'js-yaml',
    'readdirp',
  ])
  for (const name of ['gossip', 'sockets'])
    expect(foreign(`@carillon/${name}`)).toEqual(['eventemitter3', 'ip-address'])
  // These two depend on the model, which decodes passwords.
  for (const name of ['arp', 'bgp'])
    expect(foreign(`@carillon/${name}`)).toEqual(['@exodus/bytes', 'eventemitter3', 'ip-address'])
})
