import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'

/**
 * Synchronous, as `registerHooks` requires.
 *
 * @type {import('node:module').LoadHook}
 */
export function load(url, context, next) {
  if (!url.startsWith('file:') || !url.endsWith('.ts')) return next(url, context)
  const source = readFileSync(fileURLToPath(url), 'utf8')
  const { code } = transformSync(source, { loader: 'ts', target: 'es2023' })
  return { format: 'module', shortCircuit: true, source: code }
}
