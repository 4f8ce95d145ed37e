import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { nodes } from '../../support/nodes.ts'
import { expectImportable } from './support/install.ts'
import { readersProject } from './support/packed.ts'

const { exports } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'))
const entryPoints = Object.keys(exports)
  .filter(path => path !== './package.json')
  .map(path => `carillon${path.slice(1)}`)

it.each(nodes)(
  'under Node $release, every entry point can be imported, and the addon works',
  async ({ path }) => {
    expect(entryPoints).toContain('carillon/gossip')
    await expectImportable(entryPoints, readersProject, await path())
  },
)
