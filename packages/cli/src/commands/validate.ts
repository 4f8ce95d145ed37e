import type { ManifestFile } from '@carillon/core'
import { locate } from '@carillon/core/unstable'
import type { PlanDocument, Problem, ServiceDocument } from '@carillon/model'
import { examine, unannouncedPools, unroutedPools } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import type { ValidateOptions } from '../command-line/flags/plan.ts'
import {
  type Config,
  configProblem,
  isConfigFile,
  parseConfig,
  readConfig,
  readFiles,
} from '../config/read-config.ts'
import { refusedServices, refusedServicesOf, withPeers } from '../host/host-manifests.ts'
import { hostProblems } from '../host/host-problems.ts'
import { ServiceLimit } from '../host/service-limit.ts'
import type { PartialSettings } from '../host/settings.ts'
import { type Printer, paint } from '../terminal.ts'
import { readManifests } from './manifests.ts'
import { planOf } from './plan.ts'
import { isUnannounced, type MissingKinds, missingKinds, showServices, withoutNodes } from './plan-table.ts'
import { problemLines } from './problems.ts'

/** `carillon validate`: 0 without errors, 1 otherwise. Also lists Services that get no IP or are not announced. */
export async function validate(given: ValidateOptions, terminal: Printer): Promise<number> {
  const hasHostFlags = Object.keys(hostFlagsOf(given).values).length > 0
  const options = { ...given, standalone: given.standalone || hasHostFlags }
  const read = await readFiles(options.manifests, options.recursive)
  const configs = read.filter(isConfigFile)
  if (configs.length > 0 && configs.length === read.length) return validateConfigs(configs, options, terminal)
  for (const { path } of configs)
    terminal.warn(
      `${paint(terminal, 'yellow', 'warning')}: ${path} is a configuration file: validate it on its own`,
    )
  const { snapshot, files } = await readManifests(options, terminal, read)
  const examined = withPeers(examine(snapshot, options.alive), options.gossipJoin)
  const planned = planOf(snapshot, { ...options, brief: !options.json }, examined)
  const problems = locate(
    [
      ...planned.problems,
      ...unannouncedPools(examined.config, examined.problems),
      ...unroutedPools(examined.config),
      ...refusedServices(planned),
      ...(options.standalone ? new ServiceLimit(options.lbClass).admit(snapshot).refusals : []),
      ...(hasHostFlags ? await flagProblems(options) : []),
    ],
    files,
  )
  const valid = !problems.some(({ severity }) => severity === 'error')
  if (options.json) {
    const { problems: _, ...rest } = planned
    terminal.json({ valid, problems, ...rest })
  } else {
    const lines = problemLines(problems, terminal, files)
    if (lines.length > 0) terminal.print(lines)
    if (valid) terminal.print(paint(terminal, 'green', 'valid'))
    showUnserved(planned, terminal, missingKinds(snapshot, options))
  }
  return valid ? 0 : 1
}

const hostFlagsOf = ({ gossipKeyFile, gossipJoin }: ValidateOptions): PartialSettings => ({
  values: definedFields({ gossipKeyFile, gossipJoin }),
})

/** The problems of a host that has flags in place of a configuration file. */
async function flagProblems(options: ValidateOptions): Promise<readonly Problem[]> {
  const config = await readConfig(undefined, hostFlagsOf(options))
  return (await hostProblems(config, false)).problems
}

/** The refused Services among the manifests that a configuration file names, which may exist only on another host. */
async function manifestRefusals({ settings }: Config): Promise<readonly Problem[]> {
  if (!settings || settings.values.manifests.length === 0) return []
  try {
    return await refusedServicesOf(settings)
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    return [configProblem('warning', 'manifests', `the Services have not been checked: ${error.message}`)]
  }
}

/** Configuration files are checked on their own, because they describe hosts and no cluster. */
async function validateConfigs(
  files: readonly ManifestFile[],
  options: ValidateOptions,
  terminal: Printer,
): Promise<number> {
  const { json } = options
  const problems: Problem[] = []
  for (const file of files) {
    const config = parseConfig(file, hostFlagsOf(options))
    problems.push(...(await hostProblems(config, false)).problems, ...(await manifestRefusals(config)))
  }
  const valid = !problems.some(({ severity }) => severity === 'error')
  const lines = [
    ...problemLines(problems, terminal, files),
    ...(valid ? [paint(terminal, 'green', 'valid')] : []),
  ]
  if (json) terminal.json({ valid, problems })
  else terminal.print(lines)
  return valid ? 0 : 1
}

/** Prints the Services that get no IP or are not announced, and the IPs that Services would lose. */
function showUnserved({ services, lost = [] }: PlanDocument, terminal: Printer, missing: MissingKinds): void {
  // A cause that affects every Service is printed only once.
  const isUnserved = (service: ServiceDocument): boolean =>
    missing.pools && service.reason?.code === 'NoPools'
  const hasUnknownOwner = (service: ServiceDocument): boolean => missing.nodes && isUnannounced(service)
  const lacking = services.filter(
    service =>
      (service.state === 'pending' || isUnannounced(service)) &&
      !isUnserved(service) &&
      !hasUnknownOwner(service),
  )
  if (lacking.length > 0) {
    const ours = services.filter(({ state }) => state !== 'ignored')
    terminal.print(['', `Pending or not announced: ${lacking.length} of ${ours.length} Services`, ''])
    showServices({ services: lacking, lost }, terminal, missing)
  } else if (lost.length > 0) terminal.print(['', ...lost.map(({ message }) => message)])
  if (services.some(isUnserved))
    terminal.print(['', 'Cannot determine which addresses Services get: the manifests have no IPAddressPool'])
  if (services.some(hasUnknownOwner)) terminal.print(['', withoutNodes])
}
