import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { generateLeased } from '../../support/simulator/generate.ts'
import { generateKubernetes } from '../../support/simulator/kubernetes/generate.ts'
import { generate as generateRoutine } from '../../support/simulator/routine/generate/generate.ts'
import { drawn, harmless, unsimulated } from '../../support/simulator/settings/coverage.ts'
import { generateWithSettings } from '../../support/simulator/settings/generate.ts'

const root = new URL('../../../', import.meta.url)

// The references are generated from the flags, the file's fields and the library's types, so they miss no setting.
const reference = (page: string) => readFileSync(new URL(`docs/reference/${page}.md`, root), 'utf8')
const firstColumn = (text = '') =>
  text.match(/(?<=^\| `)[^`]+/gm) ?? expect.unreachable('the table is missing')

const librarySections = {
  'createSpeaker options': '',
  'setAddresses options': '',
  'Entries of setAddresses': 'addresses[].',
  'arp and ndp options': 'layer2.',
  'bgp options': 'bgp.',
  'BGP peers': 'bgp.peers[].',
  'defineAnnouncer options': 'defineAnnouncer.',
}

function allSettings() {
  const sections = reference('library').split(/^#+ /m)
  const options = Object.entries(librarySections).flatMap(([heading, prefix]) =>
    firstColumn(sections.find(text => text.startsWith(heading))).map(name => prefix + name),
  )
  const flagsWithoutField = reference('settings').match(/(?<=^\| `)--[\w-]+(?=` \| +\|)/gm) ?? []
  return [...new Set([...firstColumn(reference('configuration')), ...options, ...flagsWithoutField])]
}

const namesIn = (groups: Record<string, string>) => Object.values(groups).flatMap(names => names.split(' '))

test('seeds draw every setting, unless settings/coverage.ts of the simulator gives a reason', () => {
  const covered = [...Object.keys(drawn), ...namesIn(harmless), ...namesIn(unsimulated)]
  expect(covered.sort()).toEqual(allSettings().sort())
})

test('each drawn setting has several values in the first 200 seeds', () => {
  const seeds = Array.from({ length: 200 }, (_, i) => ({
    settings: generateWithSettings(i + 1),
    leased: generateLeased(i + 1),
    routine: generateRoutine(i + 1),
    kubernetes: generateKubernetes(i + 1),
  }))
  const constant = Object.entries(drawn).filter(
    ([, read]) => new Set(seeds.map(seed => JSON.stringify(read(seed)))).size < 2,
  )
  expect(constant.map(([name]) => name)).toEqual([])
})

test('the list of unsimulated settings does not grow', () => {
  expect(namesIn(unsimulated)).toHaveLength(22)
  expect(Object.keys(unsimulated).filter(path => !existsSync(new URL(path, root)))).toEqual([])
})
