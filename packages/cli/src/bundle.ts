import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { arch, versions } from 'node:process'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import type { program } from './program.ts'
import type { runProgram } from './run-program.ts'

const folder = dirname(fileURLToPath(import.meta.url))

/** `program`: all commands; `thread`: the code of the network thread. */
export type BundleName = 'program' | 'thread'

const fileOf = (name: BundleName): string => join(folder, 'bundle', `${name}.cjs`)

/** Path of a bundle's code cache, which is only valid for one V8 version and architecture. */
export const codeCacheOf = (name: BundleName): string =>
  join(folder, 'bundle', `${name}-${versions.v8}-${arch}.cache`)

/** Exports of the program bundle; see scripts/bundle.mjs. */
export interface ProgramBundle {
  readonly program: typeof program
  readonly runProgram: typeof runProgram
  /** Further exports for the warm-up run in scripts/code-cache.mjs. */
  readonly loadParts: () => Promise<Readonly<Record<string, unknown>>>
}

const modifiedAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

/**
 * Whether the bundles can replace the modules. They must be newer than every `.tsbuildinfo` (an installed
 * package has none), and the addon and the dashboard must be where the bundle expects them.
 */
function areUsable(): boolean {
  const packages = join(folder, '..', '..')
  const names = readdirSync(packages, { withFileTypes: true })
    .filter(entry => !entry.isFile())
    .map(({ name }) => name)
  const builtAt = modifiedAt(fileOf('program'))
  return (
    builtAt > 0 &&
    ['sockets', 'web'].every(name => names.includes(name)) &&
    names.every(name => modifiedAt(join(packages, name, 'dist', '.tsbuildinfo')) <= builtAt)
  )
}

const readOptional = (path: string): Buffer | undefined => {
  try {
    return readFileSync(path)
  } catch {
    return undefined
  }
}

/** Compiles a bundle, using its code cache if there is one. */
export function compile(name: BundleName): Script {
  const filename = fileOf(name)
  const cachedData = readOptional(codeCacheOf(name))
  return new Script(readFileSync(filename, 'latin1'), {
    filename,
    ...(cachedData && { cachedData }),
  })
}

/** Runs a bundle and returns its exports. `thread` is the entry point of the network thread. */
export function evaluate(script: Script, name: BundleName, thread?: URL): unknown {
  const module = { exports: {} }
  const file = fileOf(name)
  const load = (url: string): Promise<unknown> => import(url)
  script.runInThisContext()(module.exports, createRequire(file), module, file, thread, load)
  return module.exports
}

/** Loads the bundled program, which starts twice as fast as the modules. Undefined if the bundles are missing or outdated. */
export function openBundle(): ProgramBundle | undefined {
  if (!areUsable()) return undefined
  const thread = new URL('./bundle/start-thread.cjs', import.meta.url)
  return evaluate(compile('program'), 'program', thread) as ProgramBundle
}

/** Saves the code cache of a bundle, for later starts with the same version of Node. */
export function writeCodeCache(script: Script, name: BundleName): void {
  writeFileSync(codeCacheOf(name), script.createCachedData())
}
