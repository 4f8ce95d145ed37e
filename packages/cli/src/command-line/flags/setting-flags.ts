import { type SpeakerSetting, speakerSettingRows, type speakerSettings } from '@carillon/runtime/unstable'
import type { Flag } from './flag.ts'

type Table = typeof speakerSettings

/** The part of `flagOf`'s result from which `Options` derives the type of the parsed value. */
type FlagOf<Row> = Row extends { type: 'milliseconds' }
  ? { type: 'count' }
  : Row extends { choices: infer Choices }
    ? { choices: Choices; default: string }
    : Row extends { default: true }
      ? { choices: readonly ['on', 'off']; default: 'on' }
      : Row extends { hidesDefault: true }
        ? { description: string }
        : { default: false }

type SettingFlags = { readonly [Name in keyof Table as Table[Name]['flag']]: FlagOf<Table[Name]> }

function flagOf(setting: SpeakerSetting): Flag {
  const { description } = setting
  switch (setting.type) {
    case 'milliseconds':
      return { value: '<ms>', description: `${description} (default: ${setting.default})`, type: 'count' }
    case 'choice':
      return { value: setting.placeholder, description, choices: setting.choices, default: setting.default }
    case 'boolean':
      if (setting.default) return { value: '<on|off>', description, choices: ['on', 'off'], default: 'on' }
      return setting.hidesDefault ? { description } : { description, default: false }
  }
}

/** The flags of `speakerSettings`. */
export const settingFlags = Object.fromEntries(
  speakerSettingRows.map(row => [row.flag, flagOf(row)]),
) as SettingFlags
