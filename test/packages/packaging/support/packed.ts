import { execFileSync, spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { inject } from 'vitest'

declare module 'vitest' {
  interface ProvidedContext {
    readonly carillon: string
  }
}

const root = fileURLToPath(new URL('../../../..', import.meta.url))
const folder = join(root, 'node_modules', '.cache', 'packed')

/** An empty project into which npm has installed every package from its tarball. Only the release checks have it. */
export const project: string = join(folder, 'project')

/** A project outside the repository, like a reader's, with the `carillon` tarball and `@kubernetes/client-node` installed. */
export const readersProject: string = inject('carillon')

/** A workspace package. */
export interface Published {
  /** The package's directory name. */
  readonly short: string
  readonly name: string
  /** A private package is published only as a part of `carillon`, and has no tarball. */
  readonly isPrivate: boolean
  readonly tarball: string
  readonly readme: string
  readonly exports: readonly string[]
}

/** Every package that `carillon` contains. */
export const joinedPackages: readonly Published[] = readdirSync(join(root, 'packages'))
  .sort()
  .map(short => {
    const read = (file: string): string => readFileSync(join(root, 'packages', short, file), 'utf8')
    const manifest = JSON.parse(read('package.json')) as {
      readonly name: string
      readonly version: string
      readonly private?: boolean
      readonly exports: object
    }
    const { name, version, exports } = manifest
    return {
      short,
      name,
      isPrivate: manifest.private === true,
      tarball: join(folder, `carillon-${short}-${version}.tgz`),
      readme: read('README.md'),
      exports: Object.keys(exports).filter(path => path !== './package.json'),
    }
  })

/** Every package that is published under its own name. */
export const packages: readonly Published[] = joinedPackages.filter(({ isPrivate }) => !isPrivate)

/** The paths of the files in a tarball. */
export const filesOf = ({ tarball }: Published): readonly string[] =>
  execFileSync('tar', ['--list', '--gzip', '--file', tarball], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map(path => path.replace(/^package\//, ''))
    .sort()

/** Generous, because other tests' clusters can slow these programs thirtyfold. Only a hang exceeds it. */
const timeoutMs = 1_200_000

/** Runs a program and returns its combined stdout and stderr and its exit status. Kills the program if it hangs. */
export function run(
  program: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env?: NodeJS.ProcessEnv },
): Promise<{
  readonly printed: string
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
      ...options,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let printed = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        printed += chunk.toString()
      })
    child.once('error', reject)
    child.once('close', (code, signal) => resolve({ printed, code, signal }))
  })
}
