import type { Problem } from '@carillon/model'
import { type Config, hasErrors } from '../config/read-config.ts'
import { keyProblems } from './key-problems.ts'
import { unsafeSettings } from './unsafe-settings.ts'

/** The problems of a host's settings, and of the files that they name. */
export interface HostProblems {
  readonly problems: readonly Problem[]
  /** A node does not start. Some errors of the file only refuse a reload. */
  readonly stopsStart: boolean
}

/** @param isStart this process has the permissions of the speaker, so a file that it cannot read is an error */
export async function hostProblems(config: Config, isStart: boolean): Promise<HostProblems> {
  const refusals = [...(await keyProblems(config, isStart)), ...(await unsafeSettings(config))]
  return {
    problems: [...config.problems, ...refusals],
    stopsStart: !config.settings || config.lacksSafeguard === true || hasErrors(refusals),
  }
}
