import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openDebianArchive } from '../lib/debian-archive.mjs'
import { must } from './must.mjs'

/** Installed along with their dependencies. Node needs libatomic and libstdc++. */
const packages = [
  'base-files',
  'base-passwd',
  'coreutils',
  'dash',
  'findutils',
  'libatomic1',
  'libstdc++6',
  'nftables',
]

/**
 * Unpacks a minimal Debian root file system for any architecture into `root`.
 *
 * @param {{ suite: string, architecture: string, root: string }} options
 */
export async function unpackDebian({ suite, architecture, root }) {
  const { apt, folder } = await openDebianArchive(suite, architecture)
  const quietly = { capture: true }
  // Remove older package versions from the cache.
  await apt(['autoclean'])
  await apt(['install', '--yes', '--no-install-recommends', '--download-only', ...packages])
  const files = readdirSync(join(folder, 'archives')).filter(name => name.endsWith('.deb'))
  // Unpack base-files first: it creates the symlinks /bin, /lib and so on.
  /** @param {string} name */
  const isBase = name => name.startsWith('base-files_')
  for (const name of [...files.filter(isBase), ...files.filter(name => !isBase(name))])
    await must('dpkg-deb', ['--extract', join(folder, 'archives', name), root])
  const stanzas = []
  for (const name of files)
    stanzas.push(await must('dpkg-deb', ['--field', join(folder, 'archives', name)], quietly))
  mkdirSync(join(root, 'var/lib/dpkg'), { recursive: true })
  writeFileSync(join(root, 'var/lib/dpkg/status'), `${stanzas.join('\n\n')}\n`)
  await must('sh', ['-ec', finish, 'sh', root])
}

/**
 * Replaces the maintainer scripts and debootstrap: merges /usr and creates passwd and group. Removes all
 * documentation except licences.
 */
const finish = `cd "$1"
for one in bin lib lib64 sbin; do
  if [ -L $one ] || ! [ -e $one ]; then continue; fi
  mkdir -p usr/$one
  cp -a $one/. usr/$one
  rm -r $one
  ln -s usr/$one $one
done
cp usr/share/base-passwd/passwd.master etc/passwd
cp usr/share/base-passwd/group.master etc/group
rm -rf usr/share/man usr/share/info usr/share/locale usr/share/lintian
find usr/share/doc -type f ! -name copyright -delete
find usr/share/doc -type d -empty -delete`
