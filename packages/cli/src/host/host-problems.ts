import type { Problem } from '@carillon/model'
import { type Config, hasErrors } from '../config/read-config.ts'
import { keyProblems } from './key-problems.ts'
import { passwordProblems } from './password-problems.ts'
import { unsafeSettings } from './unsafe-settings.ts'
import { withinLimits } from './vip-limits.ts'

/** The problems of a host's settings, and of the files that they name. */
export interface HostProblems {
  readonly problems: readonly Problem[]
  /** A node does not start. Some errors of the file only refuse a reload. */
  readonly stopsStart: boolean
  /** The errors among `problems` for the VIPs past a limit. A node starts without these VIPs. */
  readonly pastLimit: readonly Problem[]
}

/** @param isStart this process has the permissions of the speaker, so a file that it cannot read is an error */
export async function hostProblems(config: Config, isStart: boolean): Promise<HostProblems> {
  const refusals = [
    ...(await keyProblems(config, isStart)),
    ...(await passwordProblems(config)),
    ...(await unsafeSettings(config)),
  ]
  const pastLimit = config.settings ? withinLimits(config.settings, config.placeOf).refusals : []
  return {
    problems: [...config.problems, ...refusals, ...pastLimit],
    pastLimit,
    stopsStart: !config.settings || config.lacksSafeguard === true || hasErrors(refusals),
  }
}
