import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cache } from './project.mjs'
import { run, Stop } from './run.mjs'

const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg'

/**
 * Reads the package lists of a Debian suite. apt uses a private state folder, so the packages of this machine are not affected.
 * `apt` runs `apt-get` by default in `folder`, and resolves to its output.
 *
 * @param {string} suite
 * @param {string} architecture Debian's name for it; `source` selects the source packages
 */
export async function openDebianArchive(suite, architecture) {
  if (!existsSync(keyring))
    throw new Stop('Downloading Debian packages needs Debian or Ubuntu with debian-archive-keyring.')
  const folder = cache(`debian-${suite}-${architecture}`)
  for (const name of ['lists/partial', 'archives/partial']) mkdirSync(join(folder, name), { recursive: true })
  writeFileSync(join(folder, 'status'), '')
  const isSource = architecture === 'source'
  writeFileSync(
    join(folder, 'sources.list'),
    `${isSource ? 'deb-src' : 'deb'} [signed-by=${keyring}] http://deb.debian.org/debian ${suite} main\n`,
  )
  const settings = {
    ...(isSource ? {} : { 'APT::Architecture': architecture, 'APT::Architectures::': architecture }),
    'APT::Sandbox::User': 'root',
    'Acquire::Languages': 'none',
    'Dir::State::status': join(folder, 'status'),
    'Dir::State::lists': join(folder, 'lists'),
    'Dir::Cache::archives': join(folder, 'archives'),
    'Dir::Cache::pkgcache': '',
    'Dir::Cache::srcpkgcache': '',
    'Dir::Etc::sourcelist': join(folder, 'sources.list'),
    'Dir::Etc::sourceparts': '/dev/null',
    'Dir::Etc::preferences': '/dev/null',
    'Dir::Etc::preferencesparts': '/dev/null',
  }
  const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`])
  /** @param {readonly string[]} args */
  async function apt(args, cwd = folder) {
    // apt fails if another apt process is using the same folder, so serialize with flock.
    const words = [join(folder, 'status'), 'apt-get', ...options, ...args]
    const { code, output } = await run('flock', words, { capture: true, cwd })
    if (code !== 0) throw new Stop(`${output}apt-get ${args.join(' ')} failed for Debian ${suite}.`, code)
    return output
  }
  await apt(['update'])
  return { apt, folder }
}
