// The options of `createSpeaker` that are rows of `speakerSettings`.
import { claimsForOneOwner } from '@carillon/core/unstable'
import type { AnnouncerFactory } from '@carillon/model'
import {
  findSettingConflict,
  type SpeakerSetting,
  type SpeakerSettingName,
  type SpeakerSettingValues,
  speakerSettingRows,
} from '@carillon/runtime/unstable'
import { expectOption } from './environment.ts'
import type { Optional } from './virtual-address.ts'

type Options = Optional<SpeakerSettingValues>

const rows = speakerSettingRows.filter(({ library }) => library)

/** The settings that `createSpeaker` accepts. */
export const settingNames = rows.map(({ name }) => name) as readonly SpeakerSettingName<{ library: true }>[]

/** Picks the settings that are present, for the engine. */
export function settingsOf(options: Options): SpeakerSettingValues {
  const present = settingNames.filter(name => options[name] !== undefined)
  return Object.fromEntries(present.map(name => [name, options[name]]))
}

/** Whether `sticky` applies without the option. A preemption needs a claim, so it takes a VIP down while the provider refuses calls. */
export function isStickyByDefault(
  { sticky, spread }: Options,
  announcers: readonly AnnouncerFactory[],
): boolean {
  if (sticky !== undefined || spread) return false
  return announcers.some(claimsForOneOwner)
}

/** The options that are set, and that only concern the layer 2 election. */
export function electionOptionsOf(options: Options): readonly string[] {
  const changed = rows.filter(row => options[row.name] && options[row.name] !== row.default)
  return changed.filter(({ needsOwner }) => needsOwner).map(({ name }) => name)
}

/** Throws a `TypeError` for a value outside its range, and for settings that exclude each other. */
export function checkSettings(options: Options): void {
  for (const row of rows) {
    const value = options[row.name]
    if (value !== undefined) checkRange(row.name, row, value)
  }

  const conflict = findSettingConflict(options)
  if (!conflict) return
  const { own, other, libraryReason } = conflict
  throw new TypeError(`${own.name} and ${other.name} cannot be combined: ${libraryReason}`)
}

function checkRange(name: string, setting: SpeakerSetting, value: unknown): void {
  switch (setting.type) {
    case 'boolean':
      expectOption(typeof value === 'boolean', name, 'true or false', value)
      break
    case 'milliseconds': {
      const { max } = setting
      const isValid = typeof value === 'number' && value >= 0 && value <= (max ?? Number.MAX_VALUE)
      const limit = max === undefined ? '' : ` up to ${max}`
      expectOption(isValid, name, `a number of milliseconds${limit}`, value)
      break
    }
    case 'choice': {
      const isValid = typeof value === 'string' && setting.choices.includes(value)
      expectOption(isValid, name, setting.choices.map(choice => `'${choice}'`).join(' or '), value)
    }
  }
}
