import { type ManifestFile, manifestsOnDisk } from '@carillon/core'
import { locate } from '@carillon/core/internal'
import type { PlanDocument, ServiceDocument } from '@carillon/model'
import { examine, unannouncedPools, unroutedPools } from '@carillon/model/unstable'
import type { ValidateOptions } from '../command-line/flags/plan.ts'
import { isConfigFile, parseConfig } from '../config/read-config.ts'
import { type Printer, paint } from '../terminal.ts'
import { readManifests } from './manifests.ts'
import { planOf } from './plan.ts'
import { isUnannounced, type MissingKinds, missingKinds, showServices, withoutNodes } from './plan-table.ts'
import { problemLines } from './problems.ts'

/** `carillon validate`: 0 without errors, 1 otherwise. Also lists Services that get no IP or are not announced. */
export async function validate(options: ValidateOptions, terminal: Printer): Promise<number> {
  const read = await manifestsOnDisk(options.manifests, { recursive: options.recursive }).read()
  const configs = read.filter(isConfigFile)
  if (configs.length > 0 && configs.length === read.length) return validateConfigs(configs, options, terminal)
  for (const { path } of configs)
    terminal.warn(
      `${paint(terminal, 'yellow', 'warning')}: ${path} is a configuration file: validate it on its own`,
    )
  const { snapshot, files } = await readManifests(options, terminal, read)
  const examined = examine(snapshot, options.alive)
  const planned = planOf(snapshot, { ...options, brief: !options.json }, examined)
  const problems = locate(
    [
      ...planned.problems,
      ...unannouncedPools(examined.config, examined.problems),
      ...unroutedPools(examined.config),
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

/** Configuration files are checked on their own, because they describe hosts and no cluster. */
function validateConfigs(
  files: readonly ManifestFile[],
  { json }: ValidateOptions,
  terminal: Printer,
): number {
  const problems = files.flatMap(file => parseConfig(file).problems)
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
