import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The compiler options of a user who follows the manual. */
export const compilerOptions = {
  target: 'es2023',
  lib: ['es2023', 'esnext.disposable'],
  module: 'node20',
  types: ['node'],
  strict: true,
  rewriteRelativeImportExtensions: true,
} as const

/** Compiles the project in a folder with this repository's compiler, as users would; returns the errors. */
export function compile(where: string): string {
  const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  const types = ['--typeRoots', join(root, 'node_modules', '@types')]
  try {
    const args = [tsc, '--project', where, ...types]
    return execFileSync(process.execPath, args, { cwd: where, encoding: 'utf8' })
  } catch (error) {
    return (error as { readonly stdout: string }).stdout
  }
}
