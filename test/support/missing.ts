import { existsSync } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'
import { env } from 'node:process'
import { noClusterPrograms } from './cluster-programs.ts'
import { noKubernetesPrograms } from './kubernetes-programs.ts'

const folders = (env.PATH ?? '').split(delimiter).concat('/usr/sbin', '/sbin')

const isMissing = (command: string): boolean => {
  if (command === 'kubectl') return noClusterPrograms !== undefined
  if (command === 'kubernetes') return noKubernetesPrograms !== undefined
  return !(isAbsolute(command) ? [''] : folders).some(folder => existsSync(join(folder, command)))
}

/**
 * The reason why a test that needs these commands (or libraries, by their folder) cannot run here, or
 * undefined if it can. `kubectl` means the version that the lock file pins, and `kubernetes` the binaries of a
 * cluster. Start a test with `const why = missing('arping'); context.skip(why !== undefined, why)`.
 */
export function missing(...commands: readonly string[]): string | undefined {
  const absent = commands.filter(isMissing)
  return absent.length > 0 ? `needs ${absent.join(', ')}, which this machine lacks` : undefined
}
