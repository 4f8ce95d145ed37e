import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The repository root, without a trailing slash. */
export const root = fileURLToPath(new URL('../..', import.meta.url)).replace(/[\\/]$/, '')

/**
 * Resolves a repository-relative path.
 *
 * @param {...string} parts
 */
export const at = (...parts) => join(root, ...parts)

/** @param {string} path */
export const readJson = path => JSON.parse(readFileSync(path, 'utf8'))

/**
 * The root package.json.
 *
 * @type {{ name: string, version: string, license: string, packageManager: string, files: string[], devDependencies: Record<string, string> }}
 */
export const manifest = readJson(at('package.json'))

/**
 * Resolves a path in the tools' cache folder.
 *
 * @param {...string} parts
 */
export const cache = (...parts) => at('node_modules', '.cache', ...parts)

/** The native TypeScript compiler. The package `typescript` is for tools that need the compiler's JavaScript API. */
export const tsc = at('node_modules/typescript-native/bin/tsc')
