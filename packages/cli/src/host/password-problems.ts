import type { Problem } from '@carillon/model'
import { type Config, configProblem } from '../config/read-config.ts'
import { isPipe } from '../gossip-key-file.ts'
import { type PasswordFile, readPasswordFile, splitPasswordFile } from '../manifests/password-files.ts'
import { nameOf } from './settings.ts'

/** The BGP password files whose content would stop the start. A file that cannot be read may be another user's, or on another host. */
export async function passwordProblems({ settings }: Config): Promise<readonly Problem[]> {
  if (!settings) return []

  const ofManifests = settings.values.bgpPasswordFile?.map(splitPasswordFile) ?? []
  const ofRouters = settings.passwordFiles ?? []
  return [
    ...(await problemsOf(ofManifests, nameOf(settings, 'bgpPasswordFile'))),
    ...(await problemsOf(ofRouters, 'bgp.peers')),
  ]
}

async function problemsOf(
  files: readonly Partial<PasswordFile>[],
  field: string,
): Promise<readonly Problem[]> {
  const problems: Problem[] = []
  for (const { path } of files) {
    // Reading a pipe would leave nothing for the start.
    if (path === undefined || isPipe(path)) continue
    const { error, isUnreadable } = await readPasswordFile(path)
    if (error === undefined || isUnreadable) continue
    problems.push(configProblem('error', field, `${path}: ${error}`))
  }
  return problems
}
