import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compile } from '../../../support/compile.ts'
import { readersProject } from './packed.ts'

/** The directory of an example in the repository. */
export const exampleFolder = (name: string): string =>
  fileURLToPath(new URL(`../../../../examples/${name}/`, import.meta.url))

/** Compiles an example against the `carillon` tarball, with its own tsconfig.json. Returns the output directory, or throws the errors. */
export function buildExample(name: string): string {
  const installed = join(readersProject, name)
  rmSync(installed, { recursive: true, force: true })
  mkdirSync(installed)
  for (const file of readdirSync(exampleFolder(name)).filter(file => /\.(ts|json)$/.test(file)))
    cpSync(join(exampleFolder(name), file), join(installed, file))
  const errors = compile(installed)
  if (errors !== '') throw new Error(errors)
  return join(installed, 'dist')
}
