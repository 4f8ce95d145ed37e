// The table is in this package so that `carillon --help` can read it without loading the speaker.

/** The type, range and default of a setting. */
type SettingRange =
  | {
      readonly type: 'boolean'
      /** If this is true, the flag takes `on` or `off`. */
      readonly default: boolean
      /** `--help` and the schema of the configuration file state no default. */
      readonly hidesDefault?: true
    }
  | { readonly type: 'milliseconds'; readonly default: number; readonly max?: number }
  | {
      readonly type: 'choice'
      readonly default: string
      readonly choices: readonly string[]
      /** Stands for the value in `--help`. */
      readonly placeholder: string
    }

/** A setting that cannot be combined with that of the row, and the text of each error. */
interface Exclusion {
  readonly setting: string
  readonly engineMessage: string
  readonly libraryReason: string
  /** Takes the names of both settings as the user has written them: flags or fields. */
  readonly programReason: (own: string, other: string) => string
}

/** A row of `speakerSettings`. */
export type SpeakerSetting = SettingRange & {
  /** The flag of `carillon run` and `carillon speaker`: `holdDown` is `--hold-down`. */
  readonly flag: string
  /** The section of `--help`. */
  readonly heading: 'failover' | 'layer2' | 'bgp'
  /** Describes the flag and the field. */
  readonly description: string
  /** The path in the Helm chart's values. Absent: users add the flag to `speaker.extraArgs`. */
  readonly chartValue?: string
  /** Absent: `createSpeaker` has no such option. */
  readonly library?: true
  /** The setting concerns only an elected owner, so it causes a warning if no VIP uses layer 2. */
  readonly needsOwner?: true
  readonly excludes?: Exclusion
}

/**
 * The settings that users pass to the speaker's engine, in the order of `--help`. A key is the name of the
 * option of `Speaker` and `createSpeaker`, and of the field in the configuration file.
 */
export const speakerSettings = {
  spread: {
    type: 'boolean',
    default: false,
    flag: 'spread',
    heading: 'failover',
    description: 'balance IPs evenly across the eligible nodes; takes effect once it is set on all speakers',
    chartValue: 'speaker.spread',
    library: true,
    needsOwner: true,
  },
  sticky: {
    type: 'boolean',
    default: false,
    flag: 'sticky',
    heading: 'failover',
    description:
      'disable preemption: a node keeps its IPs while it is alive, regardless of the election order',
    library: true,
    needsOwner: true,
    excludes: {
      setting: 'spread',
      engineMessage: 'addresses are either sticky or spread: set only one of the options',
      libraryReason: 'spread moves addresses to a joining node',
      programReason: (sticky: string, spread: string): string =>
        `${sticky} moves no addresses to a joining node, while ${spread} rebalances onto it`,
    },
  },
  holdDownMs: {
    type: 'milliseconds',
    default: 0,
    flag: 'holdDown',
    heading: 'failover',
    description: 'time before a node that rejoins takes VIPs from a healthy owner',
    library: true,
    needsOwner: true,
  },
  whenIsolated: {
    type: 'choice',
    choices: ['announce', 'silent'],
    default: 'announce',
    flag: 'whenIsolated',
    placeholder: '<policy>',
    heading: 'failover',
    description: 'whether to keep announcing while no other node is reachable',
    library: true,
    needsOwner: true,
  },
  avoidCordoned: {
    type: 'boolean',
    default: false,
    flag: 'avoidCordoned',
    heading: 'failover',
    description: 'give this node the lowest priority for layer 2 IPs while its Node is cordoned',
  },
  ignoreExcludeLb: {
    type: 'boolean',
    default: false,
    flag: 'ignoreExcludeLb',
    heading: 'failover',
    description: 'also announce from nodes labelled exclude-from-external-load-balancers',
    chartValue: 'speaker.ignoreExcludeLB',
    library: true,
  },
  checkOwners: {
    type: 'boolean',
    default: true,
    flag: 'checkOwners',
    heading: 'layer2',
    description:
      'probe the IPs that other nodes announce, as a client would, and report nodes that do not reply',
  },
  rankRoutes: {
    type: 'boolean',
    default: false,
    hidesDefault: true,
    flag: 'rankRoutes',
    heading: 'bgp',
    description:
      'fail over BGP routes in a fraction of a second without BFD: the survivors outrank a dead host by their MED; needed on every node',
    chartValue: 'speaker.rankRoutes',
    library: true,
  },
  bgpDrainTimeMs: {
    type: 'milliseconds',
    // With a handover, this fits the two seconds that MetalLB's DaemonSet grants a speaker to terminate.
    default: 1500,
    max: 60_000,
    flag: 'bgpDrainTime',
    heading: 'bgp',
    description:
      'on drain, exclusion or shutdown, announce routes with GRACEFUL_SHUTDOWN for this long before withdrawing them',
    chartValue: 'speaker.bgp.drainTimeMs',
    library: true,
  },
} as const satisfies Record<string, SpeakerSetting>

type Table = typeof speakerSettings

/** The keys of `speakerSettings`, or only those whose row matches `Filter`. */
export type SpeakerSettingName<Filter = unknown> = {
  [Name in keyof Table]: Table[Name] extends Filter ? Name : never
}[keyof Table]

type ValueOf<Row> = Row extends { readonly choices: readonly (infer Choice)[] }
  ? Choice
  : Row extends { readonly type: 'milliseconds' }
    ? number
    : boolean

/** Values of the settings. The engine applies the default of an absent setting. */
export type SpeakerSettingValues = { readonly [Name in keyof Table]?: ValueOf<Table[Name]> }

type NamedSetting = SpeakerSetting & { readonly name: keyof Table; readonly flag: Table[keyof Table]['flag'] }

/** The rows of `speakerSettings`, each with its key as `name`. */
export const speakerSettingRows: readonly NamedSetting[] = Object.entries(speakerSettings).map(
  ([name, row]) => ({ ...row, name: name as keyof Table }),
)

/** Returns the first two settings that are both enabled, although one excludes the other. */
export function findSettingConflict(
  values: { readonly [Name in keyof Table]?: unknown },
): (Exclusion & { readonly own: NamedSetting; readonly other: NamedSetting }) | undefined {
  const enabled = speakerSettingRows.filter(({ name }) => values[name])
  for (const own of enabled) {
    const { excludes } = own
    if (!excludes) continue
    const other = enabled.find(({ name }) => name === excludes.setting)
    if (other) return { ...excludes, own, other }
  }
  return undefined
}
