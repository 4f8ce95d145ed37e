import type { Problem } from '@carillon/model'
import type { Config } from '../config/read-config.ts'
import { keyProblems } from './key-problems.ts'

/**
 * The problems of a host's settings, and of the files that they name. An error stops the start, refuses a reload, or drops a VIP.
 *
 * @param options `isStart`: this process has the permissions of the speaker, so a file that it cannot read is an error
 */
export async function hostProblems(
  config: Config,
  { isStart = false }: { readonly isStart?: boolean } = {},
): Promise<readonly Problem[]> {
  return [...config.problems, ...(await keyProblems(config, isStart))]
}
