import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const root = new URL('../../../', import.meta.url)
const pathsIn = (folder: string, recursive = false): readonly string[] =>
  readdirSync(new URL(folder, root), { recursive, encoding: 'utf8' }).map(name => `${folder}/${name}`)

const readmes = [...pathsIn('packages'), ...pathsIn('examples')].map(folder => `${folder}/README.md`)
const pages = [...pathsIn('.'), ...pathsIn('docs', true), ...readmes].filter(
  path => path.endsWith('.md') && existsSync(new URL(path, root)),
)

test('every command that writes a gossip key file runs in a subshell with umask 077', () => {
  const commands = pages.flatMap(page =>
    readFileSync(new URL(page, root), 'utf8')
      .split('\n')
      .filter(line => / > \S*gossip\.key/.test(line))
      .map(line => `${page}: ${line}`),
  )
  expect(commands.length).toBeGreaterThan(5)
  expect(commands.filter(command => !/\(umask 077(;| &&) .* > \S*gossip\.key\)/.test(command))).toEqual([])
})
