import { requireKey } from '@carillon/gossip/unstable'
import type { Problem } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { fieldOfFlag } from '../config/flag-fields.ts'
import { type Config, configProblem } from '../config/read-config.ts'
import { parseEndpoint } from '../endpoint.ts'
import { isPipe, keyFileError } from '../gossip-key-file.ts'
import { type HostSettings, nameOf } from './settings.ts'

/** Throws `NO_KEY` if this host would gossip without a key. */
function requireHostKey(settings: HostSettings): void {
  const { gossipBind, gossipKeyFile } = settings.values
  requireKey({
    hasKey: gossipKeyFile !== undefined,
    keyOption: nameOf(settings, 'gossipKeyFile'),
    bindAddress: parseEndpoint(nameOf(settings, 'gossipBind'), gossipBind, 7946).address,
  })
}

async function refusalOf(settings: HostSettings): Promise<CarillonError | undefined> {
  try {
    requireHostKey(settings)
  } catch (error) {
    if (error instanceof CarillonError && error.code === 'NO_KEY') return error
    throw error
  }
  const path = settings.values.gossipKeyFile
  if (path === undefined || isPipe(path)) return undefined
  const error = await keyFileError(path)
  if (error || !settings.quorum) return error
  // The voters are a group, which reads the same file in a stricter format.
  return keyFileError(path, 'keys')
}

/**
 * Why this host would not gossip with its settings.
 *
 * @param isStart this process will use the key. Otherwise it may be another user's, or run on another host, so a key file that
 * cannot be read causes only a warning.
 */
export async function keyProblems(
  { settings, placeOf }: Config,
  isStart: boolean,
): Promise<readonly Problem[]> {
  if (!settings) return []
  const field = fieldOfFlag.gossipKeyFile
  const problem = (severity: Problem['severity'], message: string): Problem => {
    if (settings.origins.gossipKeyFile === 'file' && placeOf)
      return { ...configProblem(severity, field, message), place: placeOf(field) }
    return configProblem(severity, nameOf(settings, 'gossipKeyFile'), message)
  }
  const unchecked = (cause: string): Problem => problem('warning', `the key has not been checked: ${cause}`)

  const path = settings.values.gossipKeyFile
  if (!isStart && path !== undefined && isPipe(path)) return [unchecked(`${path} is a pipe`)]
  const refusal = await refusalOf(settings)
  if (!refusal) return []
  if (refusal.code !== 'KEY_FILE_UNREADABLE') return [problem('error', refusal.message)]
  if (!isStart) return [unchecked(refusal.message)]
  return [{ ...problem('error', refusal.message), code: 'unreadableFile' }]
}
