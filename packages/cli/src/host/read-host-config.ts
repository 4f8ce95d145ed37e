import { CarillonError } from '@carillon/runtime'
import type { FlagOrigins } from '../command-line/command.ts'
import type { RunOptions } from '../command-line/flags/run.ts'
import { configFilesAmong, readConfig } from '../config/read-config.ts'
import { fromFlags } from './from-flags.ts'
import { withPrimaryZones } from './interface-names.ts'

/** The flags of `carillon run`, and the configuration that they select. */
export interface HostConfig {
  readonly flags: RunOptions
  readonly config: Awaited<ReturnType<typeof readConfig>>
  /** Reads the configuration file again. */
  readonly read: () => ReturnType<typeof readConfig>
}

/** Throws `SOURCE_UNREADABLE`, and `USAGE` for a mistake in a flag. */
export async function readHostConfig(given: RunOptions, origins: FlagOrigins): Promise<HostConfig> {
  const flags = await withConfigFile(await withPrimaryZones(given), origins)
  const flagged = fromFlags(flags, origins)
  const read = (): ReturnType<typeof readConfig> => readConfig(flags.config, flagged)
  return { flags, config: await read(), read }
}

/** A path that is a configuration file stands for `--config`, as it does for `carillon validate`. */
async function withConfigFile(flags: RunOptions, origins: FlagOrigins): Promise<RunOptions> {
  const [config, second] = await configFilesAmong(flags.manifests)
  if (config === undefined) return flags
  const other = origins.get('config') === 'cli' ? flags.config : second
  if (other !== undefined && other !== config)
    throw new CarillonError(
      'USAGE',
      `${config} and ${other} are both configuration files: give one, with --config`,
    )
  return { ...flags, config, manifests: flags.manifests.filter(path => path !== config) }
}
