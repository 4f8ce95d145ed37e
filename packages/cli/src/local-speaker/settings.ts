import { join } from 'node:path'
import { formatEndpoint } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { type Flags, nameOf } from '../command-line/flags/flag.ts'
import { speakerFlags } from '../command-line/flags/in-cluster.ts'
import { runFlags } from '../command-line/flags/run.ts'
import { isConfigFile, parseConfig } from '../config/read-config.ts'
import { flagValuesIn } from '../doctor/gossip.ts'
import type { Values } from '../host/settings.ts'
import { secretFile } from '../kubernetes/secret-file.ts'
import { readAsSpeaker } from './file.ts'
import type { SpeakerProcess } from './process.ts'

/** The settings that other commands need to reach a speaker and its peers. */
export interface SpeakerSettings
  extends Partial<Pick<Values, 'http' | 'gossipBind' | 'gossipJoin' | 'gossipKeyFile' | 'gossipLabel'>> {
  readonly hasFile?: boolean
}

/** Reads the flags, the environment and the configuration file of a speaker of any version. The file may have changed since its start. */
export function settingsOfProcess(speaker: SpeakerProcess): SpeakerSettings {
  const { command, words, env } = speaker
  const flags: Flags = command === 'run' ? runFlags : speakerFlags
  const given = (key: string): string | undefined =>
    flagValuesIn(words, nameOf(key)).at(-1) ?? (env[flags[key]?.env ?? ''] || undefined)
  const common = definedFields({ http: given('http'), gossipLabel: given('gossipLabel') })
  if (command === 'speaker') {
    const address = given('mlBindaddr')
    const folder = given('mlSecretKeyPath')
    return {
      ...common,
      ...(address && { gossipBind: formatEndpoint({ address, port: Number(given('mlBindport') || 7946) }) }),
      ...(folder && { gossipKeyFile: join(folder, secretFile) }),
    }
  }
  const peers = flagValuesIn(words, '--gossip-join')
  const values = {
    ...common,
    ...definedFields({ gossipBind: given('gossipBind'), gossipKeyFile: given('gossipKeyFile') }),
    ...(peers.length > 0 && { gossipJoin: peers }),
  }
  const read = (path: string | undefined): { path: string; text: string }[] => {
    try {
      return path === undefined ? [] : [{ path, text: readAsSpeaker(speaker, path).toString() }]
    } catch {
      return []
    }
  }
  const file = pathsIn(words).flatMap(read).find(isConfigFile) ?? read(given('config')?.replace(/^-/, ''))[0]
  if (!file) return values
  const { settings } = parseConfig(file, { values: { ...values, ...definedFields({ node: given('node') }) } })
  return { ...settings?.values, ...values, hasFile: true }
}

/** The manifest paths of `carillon run`, of which one may be the configuration file. */
function pathsIn(words: readonly string[]): readonly string[] {
  const withValue = Object.entries(runFlags as Flags).flatMap(([key, { value }]) =>
    value ? nameOf(key) : [],
  )
  return [
    ...['--filename', '--manifests'].flatMap(flag => flagValuesIn(words, flag)),
    ...words.filter((word, i) => !word.startsWith('-') && !withValue.includes(words[i - 1] ?? '')),
  ]
}
