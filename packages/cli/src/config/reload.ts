import type { ManifestTranslation } from '@carillon/core'
import type { Problem, Snapshot } from '@carillon/model'
import type { Logger } from '@carillon/runtime'
import type { RunOptions } from '../command-line/flags/run.ts'
import { withPrimaryNames } from '../interface-names.ts'
import { type HostOptions, type RunSettings, runSettings } from '../run-settings.ts'
import { flagFields, reloadedFlags } from './flag-fields.ts'
import { type Config, readConfig } from './read-config.ts'

/** The options and settings with which the process has started. */
export interface Started {
  readonly flags: RunOptions
  readonly options: HostOptions
  readonly settings: RunSettings
}

const problem = (severity: Problem['severity'], field: string, message: string): Problem => ({
  severity,
  kind: 'Configuration',
  name: '',
  field,
  message,
})

const differs = (a: unknown, b: unknown): boolean => JSON.stringify(a) !== JSON.stringify(b)

/** What the VIPs need from the start of the process. The new VIPs would not work without it. */
const prerequisitesOf = ({
  accept,
  isWitness,
  addresses,
  passwords,
  quorum,
}: RunSettings): Readonly<Record<string, unknown>> => ({
  'whether this host has addresses': [accept, isWitness, addresses === undefined],
  'the addresses from DHCP': addresses?.leases.toSorted() ?? [],
  'the password files': passwords.paths,
  'quorum and quorumLeaseMs': quorum,
})

/** Logs the valid settings that have no effect. */
export function logWarnings({ warnings = [] }: Config, log: Logger): void {
  for (const { field, message, place } of warnings) log.warn({ ...place, field }, `${field}: ${message}`)
}

/** Applies the configuration file again. As a translation, it adds the problems of the last reload to the status of the speaker. */
export class Reloader implements ManifestTranslation {
  readonly kinds: readonly never[] = []
  readonly #started: Started
  readonly #log: Logger
  #problems: readonly Problem[] = []
  #last: { readonly from: Snapshot; readonly problems: readonly Problem[]; readonly to: Snapshot } | undefined
  #changed = (): void => {}
  #reloads: Promise<void> = Promise.resolve()

  constructor(started: Started, log: Logger) {
    this.#started = started
    this.#log = log
  }

  async start(changed: () => void): Promise<void> {
    this.#changed = changed
  }

  translate(from: Snapshot): Snapshot {
    const problems = this.#problems
    if (problems.length === 0) return from
    if (this.#last?.from !== from || this.#last.problems !== problems)
      this.#last = { from, problems, to: { ...from, problems: [...from.problems, ...problems] } }
    return this.#last.to
  }

  /** Reads the file, and passes valid settings to `apply`. Reloads run one after the other. */
  reload(apply: (settings: RunSettings) => Promise<void>): void {
    this.#reloads = this.#reloads.then(async () => {
      this.#problems = await this.#reload(apply).catch((error: Error) => [
        problem('error', '', error.message),
      ])
      this.#changed()
      const log = this.#log
      for (const { severity, field, message, place } of this.#problems)
        log[severity === 'error' ? 'error' : 'warn']({ ...place, field }, message)
      if (this.#problems.some(({ severity }) => severity === 'error'))
        log.error({}, 'not reloaded: the running configuration stays active')
      else log.info({}, 'configuration reloaded')
    })
  }

  async #reload(apply: (settings: RunSettings) => Promise<void>): Promise<readonly Problem[]> {
    const started = this.#started
    const result = await readConfig(started.flags)
    if ('problems' in result) return result.problems
    const options = await withPrimaryNames(result.config.options)
    const settings = runSettings(options)
    const before = prerequisitesOf(started.settings)
    const after = prerequisitesOf(settings)
    const obstacle = Object.keys(before).find(what => differs(before[what], after[what]))
    if (obstacle) return [problem('error', '', `only a restart can change ${obstacle}`)]
    await apply(settings)
    logWarnings(result.config, this.#log)
    return flagFields
      .filter(([key]) => !reloadedFlags.includes(key) && differs(started.options[key], options[key]))
      .map(([, path]) => problem('warning', path, 'the change takes effect with the next restart'))
  }
}
