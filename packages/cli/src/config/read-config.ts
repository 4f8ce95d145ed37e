import { existsSync } from 'node:fs'
import { type ManifestFile, manifestsOnDisk } from '@carillon/core'
import { readDocument } from '@carillon/core/internal'
import { documentsIn, placeOfField } from '@carillon/core/unstable'
import type { Problem } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { isRecord, nearest } from '@carillon/runtime/unstable'
import { nameOf } from '../command-line/flags/flag.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { type HostOptions, runSettings } from '../run-settings.ts'
import { type ConfigDocument, configShape } from './config-shape.ts'
import { checkSelectors, readVips } from './config-vips.ts'
import { configWarnings } from './config-warnings.ts'
import { defaultOptions, flagFields, inFieldNames, valueAt, withFields } from './flag-fields.ts'
import { type Mistake, readShape } from './shape.ts'

/** The flags of `carillon run` together with its configuration file. */
export interface Config {
  readonly options: HostOptions
  readonly document: ConfigDocument
  /** The valid settings that have no effect. */
  readonly warnings?: readonly Problem[]
}

/** Either a configuration, or why there is none. */
export type ConfigResult = { readonly config: Config } | { readonly problems: readonly Problem[] }

const maxLength = 4 * 2 ** 20

/** Whether a file is meant as a configuration file: a Kubernetes object has a `kind`. */
export function isConfigFile(file: ManifestFile): boolean {
  const text = file.lossyText ?? file.text
  if (/^\s*(?:- )?["']?(?:apiVersion|kind)["']?\s*:/m.test(text) || text.includes('"kind"')) return false
  const keys = Array.from(
    text.matchAll(/(?:^|^\s*\{\s*|^\s+(?="))["']?([\w-]+)["']?\s*:/gm),
    ([, key = '']) => key,
  )
  return keys.some(key => nearest(key, ['addresses', 'peers', 'keyFile']) !== undefined)
}

/** The parsers of the flags check the values of their fields. */
function checkFlagFields(document: ConfigDocument, mistakes: Mistake[]): void {
  try {
    runSettings(withFields(defaultOptions, document))
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    const { message } = error
    const [name] = /--[a-z-]+/.exec(message) ?? []
    const [, path = ''] = flagFields.find(([key]) => nameOf(key) === name) ?? []
    const value = valueAt(document, path)
    const index = Array.isArray(value)
      ? value.findLastIndex(item => message.startsWith(`${name} ${item}:`))
      : -1
    mistakes.push({
      field: index < 0 ? path : `${path}[${index}]`,
      message: inFieldNames(message.replace(/^--[a-z-]+ (?!and |needs |requires ).*?: /s, '')),
    })
  }
}

/** Reads the text of a configuration file, as editors save it. */
export function parseConfig(file: ManifestFile, flags: RunOptions = defaultOptions): ConfigResult {
  const problem = (field: string, message: string): Problem => ({
    severity: 'error',
    kind: 'Configuration',
    name: '',
    field,
    message,
    code: 'badValue',
  })
  if (file.problem) return parseLossy(file, flags) ?? { problems: [file.problem] }
  if (file.text.length > maxLength) return { problems: [problem('', `${file.path} is larger than 4 MiB`)] }
  const texts = [...documentsIn(file)].map(text => ({ text, ...readDocument(text) }))
  const syntax = texts.flatMap(({ problem }) => problem ?? [])
  if (syntax.length > 0) return { problems: syntax }
  const [first, second] = texts.filter(({ values }) => values.some(value => value !== null))
  if (!first) return { config: { options: flags, document: {} } }
  if (second || first.values.length > 1)
    return {
      problems: [
        {
          ...problem('', 'the file must have one YAML document'),
          place: placeOfField((second ?? first).text, 0, ''),
        },
      ],
    }

  const mistakes: Mistake[] = []
  const [value] = first.values
  const read = readShape(configShape, value, '', mistakes) as ConfigDocument
  // A host whose last VIP is commented out is no witness.
  const document = isRecord(value) && value.addresses === null ? { ...read, addresses: [] } : read
  const config = mistakes.length === 0 ? combine(document, flags, mistakes) : undefined
  const problems = [
    ...first.repeated.map(({ path, place }) => ({
      ...problem(path, 'is set twice'),
      code: 'duplicateKey' as const,
      place,
    })),
    ...mistakes.map(({ field, message, isKey }) => ({
      ...problem(field, message),
      ...(isKey && { code: 'unknownField' as const }),
      place: placeOfField(first.text, 0, field, isKey),
    })),
  ]
  if (!config?.options.file || problems.length > 0) return { problems }

  const warnings = configWarnings(document, config.options.file).map(
    ({ field, message }): Problem => ({
      ...problem(field, message),
      severity: 'warning',
      place: placeOfField(first.text, 0, field),
    }),
  )
  return { config: { ...config, warnings } }
}

/** The encoding of comments does not matter. Undefined if a value is affected, because a guess could alter a path or a password. */
function parseLossy({ path, lossyText }: ManifestFile, flags: RunOptions): ConfigResult | undefined {
  if (lossyText === undefined) return undefined
  const result = parseConfig({ path, text: lossyText }, flags)
  const values = 'config' in result ? result.config.document : result.problems
  return JSON.stringify(values).includes('\ufffd') ? undefined : result
}

function combine(document: ConfigDocument, flags: RunOptions, mistakes: Mistake[]): Config {
  const file = readVips(document, mistakes)
  const options = withFields(flags, document)
  checkFlagFields(document, mistakes)
  if (file.vips && flags.address)
    mistakes.push({
      field: 'addresses',
      message: '--address is set too: remove the flags that the file replaces',
    })
  // Manifests and flags may have the VIPs that a selector names, unless the file lists its own.
  const hasAllVips = file.vips
    ? valueAt(document, 'manifests') === undefined
    : options.manifests.length === 0 && !flags.address
  if (hasAllVips && mistakes.length === 0) checkSelectors(document, file.vips ?? [], mistakes)
  return { options: { ...options, file }, document }
}

/** Reads the file of `--config`, if there is one. Throws `SOURCE_UNREADABLE`. */
export async function readConfig(
  flags: RunOptions,
): Promise<ConfigResult & { readonly files: readonly ManifestFile[] }> {
  const path = flags.config?.replace(/^-(?=.)/, '')
  const isAbsent = path === undefined || (path !== flags.config && !existsSync(path))
  if (isAbsent) return { config: { options: flags, document: {} }, files: [] }
  const files = await manifestsOnDisk([path]).read()
  const [file] = files
  if (!file || files.length > 1)
    throw new CarillonError('USAGE', `--config ${path}: expected a file, not a directory`)
  return { ...parseConfig(file, flags), files }
}
