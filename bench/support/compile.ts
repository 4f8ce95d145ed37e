import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Compiles a C++ file of bench/support into `folder`. Returns the path of the binary. */
export function compile(source: string, folder: string): string {
  const program = join(folder, source.replace(/\.cc$/, ''))
  // This file runs compiled, in node_modules/.cache/bench/support.
  const path = fileURLToPath(new URL(`../../../../bench/support/${source}`, import.meta.url))
  execFileSync('g++', ['-O2', '-std=c++23', '-o', program, path])
  return program
}
