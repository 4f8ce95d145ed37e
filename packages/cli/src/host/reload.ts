import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Problem } from '@carillon/model'
import type { Logger } from '@carillon/runtime'
import { fieldOfFlag, flagFields, reloadedFlags } from '../config/flag-fields.ts'
import { type Config, configProblem, hasErrors } from '../config/read-config.ts'
import { ConfigProblems } from './config-problems.ts'
import { type HostNode, openHostNode } from './host-node.ts'
import { withPrimaryNames } from './interface-names.ts'
import { keyProblems } from './key-problems.ts'
import { type RunSettings, runSettings } from './run-settings.ts'
import { unsafeSettings } from './unsafe-settings.ts'
import { withinLimits } from './vip-limits.ts'

/** What the VIPs need from the start of a node. The new VIPs would not work without it. */
const prerequisitesOf = (settings: RunSettings): Readonly<Record<string, unknown>> => ({
  'whether this host has addresses': [settings.isWitness, settings.hasObjects],
  'how this host accepts traffic': [settings.accept, settings.acceptNeedsServices],
  'the addresses from DHCP': settings.dhcpLeases.toSorted(),
  'the password files': settings.passwords.paths,
  'quorum and quorumLeaseMs': settings.quorum,
  // Without it, the standbys of a VIP with a single owner would get traffic.
  rankRoutes: settings.values.rankRoutes === true,
})

function changedPrerequisite(before: RunSettings, after: RunSettings): string | undefined {
  const running = prerequisitesOf(before)
  const wanted = prerequisitesOf(after)
  return Object.keys(running).find(what => !isDeepStrictEqual(running[what], wanted[what]))
}

/** A node that restarted with a key, while its peers still run without one, would lose them and announce every VIP. */
function addsKey(node: HostNode, { gossip: { keyFile } }: RunSettings): boolean {
  return !node.isEncrypted() && keyFile !== undefined && keyFile !== node.started.gossip.keyFile
}

const addedKeyMessage =
  'this process gossips without a key, and a reload cannot add one: all hosts need a restart, at the same time'

/** The changed fields that a running node does not apply. */
const fieldsForRestart = (before: RunSettings, after: RunSettings): readonly string[] =>
  flagFields
    .filter(
      ([key]) => !reloadedFlags.includes(key) && !isDeepStrictEqual(before.values[key], after.values[key]),
    )
    .map(([, path]) => path)

const needsRestartWarning = (field: string): Problem =>
  configProblem('warning', field, 'the change takes effect with the next restart')

const textOf = ({ field, message, place }: Problem): string =>
  [place && `${place.file}:${place.line}`, field, message].filter(Boolean).join(': ')

function logProblems(problems: readonly Problem[], log: Logger): void {
  for (const { severity, field, message, place } of problems)
    log[severity === 'error' ? 'error' : 'warn'](
      { ...place, field },
      field ? `${field}: ${message}` : message,
    )
}

/** `ExecReload` of the systemd unit waits for this file, and fails unless it is empty. */
async function writeResult(problems: readonly Problem[]): Promise<void> {
  const [folder] = process.env.RUNTIME_DIRECTORY?.split(':') ?? []
  if (!folder) return
  const errors = problems.filter(({ severity }) => severity === 'error')
  const path = join(folder, 'reloaded')
  await writeFile(`${path}.new`, errors.map(error => `${textOf(error)}\n`).join(''))
  await rename(`${path}.new`, path)
}

/** The outcome of a reload. An applied reload has errors only for the VIPs past a limit. */
interface Reload {
  readonly isApplied: boolean
  readonly problems: readonly Problem[]
}

const refused = (problems: readonly Problem[]): Reload => ({ isApplied: false, problems })

const refusedFor = (message: string, field = ''): Reload => refused([configProblem('error', field, message)])

const applied = (refusals: readonly Problem[], fieldsForRestart: readonly string[]): Reload => ({
  isApplied: true,
  problems: [...refusals, ...fieldsForRestart.map(needsRestartWarning)],
})

/** Runs the node of this host, and applies the configuration file to it again. */
export class ReloadedNode {
  /** Rejects if this host cannot continue. */
  readonly failed: Promise<never>
  readonly #problems = new ConfigProblems()
  #fail = (_: unknown): void => {}
  /** Undefined before the start, and after a failed one. */
  #node: HostNode | undefined
  /** The start and the reloads run one after the other. */
  #steps: Promise<unknown> = Promise.resolve()

  constructor() {
    this.failed = new Promise((_, reject) => {
      this.#fail = reject
    })
    // Avoids an unhandled rejection during the shutdown.
    this.failed.catch(() => {})
  }

  /** @param problems those of the file, which did not prevent the start */
  start(settings: RunSettings, problems: readonly Problem[], log: Logger): Promise<void> {
    logProblems(problems, log)
    this.#problems.set(problems.filter(({ severity }) => severity === 'error'))
    const started = this.#open(settings, log)
    this.#steps = started.catch(() => {})
    return started
  }

  async #open(settings: RunSettings, log: Logger): Promise<void> {
    this.#node = await openHostNode(settings, this.#problems, log)
    this.#node.failed?.catch(this.#fail)
  }

  reload(read: () => Promise<Config>, log: Logger): void {
    this.#steps = this.#steps.then(async () => {
      const { isApplied, problems } = await this.#reload(read, log).catch(({ message }: Error) =>
        refusedFor(message),
      )
      this.#problems.set(problems)
      logProblems(problems, log)
      if (!isApplied) log.error({}, 'not reloaded: the running configuration stays active')
      else if (hasErrors(problems))
        log.error({}, 'configuration reloaded, except for the entries past a limit')
      else log.info({}, 'configuration reloaded')
      await writeResult(problems).catch(err =>
        log.warn({ err }, 'cannot report the result of the reload to systemd'),
      )
    })
  }

  async #reload(read: () => Promise<Config>, log: Logger): Promise<Reload> {
    const node = this.#node
    if (!node) return refusedFor('the speaker is not running')
    const config = await read()
    if (!config.settings || hasErrors(config.problems)) return refused(config.problems)

    const { settings, refusals } = withinLimits(config.settings, config.placeOf, node.settings.vips)
    const next = runSettings(await withPrimaryNames(settings))
    const obstacle = changedPrerequisite(node.started, next)
    const fields = fieldsForRestart(node.started, next)
    const needsRestart = obstacle !== undefined || fields.length > 0
    const getsFirstVips = !node.hasVips() && (next.vips?.length ?? 0) > 0
    const reopens = needsRestart && getsFirstVips
    // A running node keeps its keys, and reports that, if its key file has become unusable.
    const keepsKeys = !reopens && next.gossip.keyFile === node.started.gossip.keyFile
    const problems = [
      ...config.problems,
      ...(keepsKeys ? [] : await keyProblems(config, true)),
      ...(await unsafeSettings(config, node.settings.vips)),
    ]
    if (hasErrors(problems)) return refused(problems)
    if (addsKey(node, next)) return refusedFor(addedKeyMessage, fieldOfFlag.gossipKeyFile)
    logProblems(problems, log)

    if (reopens) {
      await this.#reopen(node, next, log)
      // The logger belongs to the process.
      const logFields = fields.filter(field => field === 'logLevel' || field === 'logFormat')
      return applied(refusals, logFields)
    }
    if (obstacle) return refusedFor(`only a restart can change ${obstacle}`)
    await node.apply(next)
    return applied(refusals, fields)
  }

  /** A node without VIPs has no clients to lose, so it starts again with all settings. */
  async #reopen(node: HostNode, settings: RunSettings, log: Logger): Promise<void> {
    this.#node = undefined
    try {
      await node.close({ restart: true })
      await this.#open(settings, log)
    } catch (error) {
      // The result of the reload is written before the process ends, because the shutdown waits for this step.
      this.#fail(error)
      throw error
    }
  }

  /** Returns the node for its shutdown. Waits only if a reload is replacing it: other reloads can wait for slow checks. */
  async settled(): Promise<HostNode | undefined> {
    if (!this.#node) await this.#steps
    return this.#node
  }
}
