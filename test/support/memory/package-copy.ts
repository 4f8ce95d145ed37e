import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { onTestFinished } from 'vitest'

/** Imports a second copy of a built package, as npm installs one for a dependency of a program. */
export async function copyOfPackage<Exports>(name: string): Promise<Exports> {
  const original = fileURLToPath(new URL(`../../../packages/${name}`, import.meta.url))
  const folder = mkdtempSync(join(tmpdir(), `carillon-${name}-`))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const part of ['package.json', 'dist'])
    cpSync(join(original, part), join(folder, part), { recursive: true })
  symlinkSync(join(original, 'node_modules'), join(folder, 'node_modules'))
  return import(join(folder, 'dist/index.js'))
}
