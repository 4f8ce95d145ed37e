import { readFile } from 'node:fs/promises'
import { delimiter, dirname, resolve } from 'node:path'
import { containsNul, decodeUnicode, missing } from '@carillon/model/unstable'
import { whyUnreadable } from '@carillon/runtime/unstable'
import { type Fields, isFields } from '../../fields.ts'
import { badKubeconfig, KubeconfigEntry } from './entry.ts'

/** The cluster, user and namespace of the selected context. */
export interface ChosenContext {
  readonly cluster: KubeconfigEntry
  readonly user?: KubeconfigEntry
  readonly namespace?: string
}

interface ConfigFile {
  readonly path: string
  readonly config: Fields
}

/** Like kubectl, also accepts UTF-16 with a byte order mark, which Windows PowerShell writes. */
function decode(bytes: Uint8Array): string {
  const text = decodeUnicode(bytes, { fatal: true })
  if (text.includes('\0')) throw new Error(`it ${containsNul}`)
  return text.replace(/\r\n?/g, '\n')
}

/** Parses the first document. An empty file is an empty kubeconfig. */
async function parse(path: string, bytes: Uint8Array): Promise<unknown> {
  const { CORE_SCHEMA, loadAll, mergeTag, YAMLException } = await import('js-yaml')
  try {
    const [first] = loadAll(decode(bytes), { schema: CORE_SCHEMA.withTags(mergeTag), json: true })
    return first ?? {}
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    // Omit the exception's message: it quotes the file, which may contain secrets.
    if (cause instanceof YAMLException) {
      const { line = 0, column = 0 } = cause.mark ?? {}
      throw badKubeconfig(path, `${cause.reason} at line ${line + 1}, column ${column + 1}`)
    }
    throw badKubeconfig(
      path,
      code === 'ERR_ENCODING_INVALID_ENCODED_DATA' ? 'it is not UTF-8: save it as UTF-8' : message,
    )
  }
}

async function load(path: string): Promise<ConfigFile> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(path)
  } catch (cause) {
    throw badKubeconfig(path, whyUnreadable(cause), cause)
  }
  const config = await parse(path, bytes)
  if (!isFields(config)) throw badKubeconfig(path, 'not a kubeconfig: expected a YAML mapping')
  return { path, config }
}

/** The entry of this name in the first file that has one; files are not merged within an entry. */
function find(
  files: readonly ConfigFile[],
  kind: 'cluster' | 'context' | 'user',
  name: string,
): KubeconfigEntry | undefined {
  for (const { path, config } of files) {
    const list = config[`${kind}s`]
    const found = (Array.isArray(list) ? list : []).find(entry => isFields(entry) && entry.name === name)
    const fields = found?.[kind]
    if (found)
      return new KubeconfigEntry(
        path,
        dirname(resolve(path)),
        `${kind} "${name}"`,
        isFields(fields) ? fields : {},
      )
  }
  return undefined
}

/** The names of all entries of a kind. */
const namesOf = (files: readonly ConfigFile[], kind: string): readonly string[] =>
  files.flatMap(({ config }) => {
    const list = config[`${kind}s`]
    return (Array.isArray(list) ? list : []).flatMap(entry =>
      isFields(entry) && typeof entry.name === 'string' ? entry.name : [],
    )
  })

/** The message for a missing `current-context`, with the kubectl command that selects a context. */
const noContextMessage = ([first, ...others]: readonly string[]): string =>
  first === undefined
    ? 'it has no context'
    : `it has no current-context: choose one by "kubectl config use-context ${first}"${others.length === 0 ? '' : `, or ${others.join(', ')}`}`

/**
 * Loads a context by the rules of kubectl. Rejects with `BAD_KUBECONFIG`.
 *
 * @param path paths joined as in `KUBECONFIG`
 * @param wanted its name, if not that of the first `current-context`
 */
export async function loadContext(path: string, wanted?: string): Promise<ChosenContext> {
  const paths = path.split(delimiter).filter(entry => entry !== '')
  const files = await Promise.all(paths.map(load))
  const findOrThrow = (kind: 'cluster' | 'context' | 'user', name: string): KubeconfigEntry => {
    const found = find(files, kind, name)
    if (!found) throw badKubeconfig(path, missing(kind, name, namesOf(files, kind)))
    return found
  }
  const current = files
    .map(file => new KubeconfigEntry(file.path, '', 'the kubeconfig', file.config).text('current-context'))
    .find(name => name !== undefined)
  const name = wanted ?? current
  if (name === undefined) throw badKubeconfig(path, noContextMessage(namesOf(files, 'context')))
  const context = findOrThrow('context', name)
  const [cluster, user, namespace] = ['cluster', 'user', 'namespace'].map(key => context.text(key))
  if (cluster === undefined) throw context.error(`${context.label} names no cluster`)
  return {
    cluster: findOrThrow('cluster', cluster),
    ...(user === undefined ? {} : { user: findOrThrow('user', user) }),
    ...(namespace === undefined ? {} : { namespace }),
  }
}
