import { parseArgs } from 'node:util'

/** Flags that run a module of the program before the entry module. */
const preloadFlags = { require: { type: 'string', short: 'r' }, import: { type: 'string' } } as const

/** Flags that decide how a thread finds and reads its modules, what it may access, and how it reports errors. */
const threadFlags = {
  conditions: { type: 'string', short: 'C' },
  loader: { type: 'string' },
  'experimental-loader': { type: 'string' },
  'experimental-strip-types': { type: 'boolean' },
  'experimental-transform-types': { type: 'boolean' },
  'preserve-symlinks': { type: 'boolean' },
  'preserve-symlinks-main': { type: 'boolean' },
  permission: { type: 'boolean' },
  'allow-addons': { type: 'boolean' },
  'allow-net': { type: 'boolean' },
  'allow-fs-read': { type: 'string' },
  'allow-fs-write': { type: 'string' },
  'enable-source-maps': { type: 'boolean' },
  'no-warnings': { type: 'boolean' },
  'disable-warning': { type: 'string' },
} as const

/** The parts of `process` that describe how the program was started. */
export interface StartedProcess {
  readonly execArgv: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly versions: Readonly<Record<string, string | undefined>>
}

/** The options `execArgv` and `env` of a `Worker`. */
export interface WorkerEnvironment {
  readonly execArgv: string[]
  readonly env: Record<string, string | undefined>
}

/** Splits NODE_OPTIONS as Node does: at spaces, except within double quotes, where a backslash escapes the next character. */
function splitNodeOptions(text: string): readonly string[] {
  const quoted = /"((?:\\.|[^"\\])*)"/g
  const words = text.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? []
  return words.map(word => word.replace(quoted, (_, inner: string) => inner.replace(/\\(.)/g, '$1')))
}

/** Whether Node loads the module without help. Yarn's Plug'n'Play resolves all packages in a preload. */
function isLoadedNatively(module: string, { versions }: StartedProcess): boolean {
  return versions.pnp === undefined && /^file:.*\.[cm]?js$/.test(module)
}

/**
 * The flags and the environment for one of Carillon's threads. By default a worker runs the program's preloads again. A second
 * telemetry SDK would delay the thread, and a second metrics server would end it with EADDRINUSE. So the thread gets the preloads
 * only if it needs them to load its modules, as with TypeScript sources under tsx.
 *
 * @param modules the URLs or specifiers of the modules that the thread imports
 */
export function workerEnvironment(
  modules: readonly string[],
  started: StartedProcess = process,
): WorkerEnvironment {
  // A worker would read the preloads from NODE_OPTIONS in its environment.
  const { NODE_OPTIONS: nodeOptions = '', ...env } = started.env
  const { tokens } = parseArgs({
    args: [...splitNodeOptions(nodeOptions), ...started.execArgv],
    options: { ...preloadFlags, ...threadFlags },
    strict: false,
    tokens: true,
  })

  const needsPreloads = !modules.every(module => isLoadedNatively(module, started))
  const kept = needsPreloads ? { ...preloadFlags, ...threadFlags } : threadFlags
  const execArgv = tokens.flatMap(token => {
    if (token.kind !== 'option' || !Object.hasOwn(kept, token.name)) return []
    return token.value === undefined ? `--${token.name}` : `--${token.name}=${token.value}`
  })
  return { execArgv, env }
}
