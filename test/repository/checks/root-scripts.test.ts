import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const settingsOf = (path: string): readonly string[] => readFileSync(path, 'utf8').match(/^\w+=.*/gm) ?? []
const nameOf = (setting: string): string => setting.replace(/=.*/, '')

/** The settings of the unit that restrict no script. Any other one has to be lifted. */
const harmless =
  /^(Description|Documentation|Wants|After|StartLimit.*|Type|Environment|Exec.*|\w+Directory|Restart.*|SuccessExitStatus|\w+Sec|AmbientCapabilities|WantedBy)$/

const dropIn = settingsOf('deploy/debian/root-scripts.conf')

it('the drop-in for root scripts lifts every restriction of the unit', () => {
  const restrictions = settingsOf('deploy/debian/carillon.service')
    .map(nameOf)
    .filter(name => !harmless.test(name))
  expect(new Set(dropIn.map(nameOf))).toEqual(new Set(restrictions))
  for (const setting of dropIn) expect(setting).toMatch(/=(|no|~|root|0022)$/)
})

it('the keepalived guide shows that drop-in', () => {
  expect(readFileSync('docs/migrating/from-keepalived.md', 'utf8')).toContain(dropIn.join('\n'))
})
