import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, isAbsolute, join } from 'node:path'
import type { SavedFile } from '../saved-ruleset.ts'
import { fileText } from './proc.ts'

/** What nftables.service loads: on Debian, Ubuntu and Arch; on RHEL and Fedora; on Alpine; on Gentoo; on openSUSE. */
const bootFiles = [
  '/etc/nftables.conf',
  '/etc/sysconfig/nftables.conf',
  '/etc/nftables.nft',
  '/var/lib/nftables/rules-save',
  '/etc/nftables/rules/main.nft',
]

/** Whether a file name matches a part of a path with `*` and `?`. As in a shell, wildcards match no hidden file. */
function matches(pattern: string, name: string): boolean {
  const source = pattern
    .replace(/[.+^$(){}|[\]\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return (pattern.startsWith('.') || !name.startsWith('.')) && new RegExp(`^${source}$`).test(name)
}

/** The existing paths that match an absolute pattern. */
async function expand(pattern: string): Promise<readonly string[]> {
  let paths: readonly string[] = ['/']
  for (const part of pattern.split('/')) {
    const within = async (folder: string): Promise<readonly string[]> => {
      if (!/[*?]/.test(part)) return [join(folder, part)]
      const names = await readdir(folder).catch(() => [])
      return names.filter(name => matches(part, name)).map(name => join(folder, name))
    }
    paths = (await Promise.all(paths.map(within))).flat()
  }
  return paths.filter(path => existsSync(path))
}

/** Reads the files that nftables loads at boot, and the files that they include. */
export async function probeSavedRuleset(roots: readonly string[] = bootFiles): Promise<readonly SavedFile[]> {
  const files: SavedFile[] = []
  // The loop also visits the paths that it adds, each once.
  const paths = new Set(roots.filter(path => existsSync(path)))
  for (const path of paths) {
    const text = await fileText(path)
    files.push({ path, text })
    for (const [, included = ''] of text?.matchAll(/^\s*include\s+"([^"]+)"/gm) ?? []) {
      // nft looks for a relative path in /etc and, since version 1.1, beside the file.
      const patterns = isAbsolute(included)
        ? [included]
        : ['/etc', dirname(path)].map(folder => join(folder, included))
      for (const found of (await Promise.all(patterns.map(expand))).flat()) paths.add(found)
    }
  }
  return files
}
