import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { changedAt } from './changed-at.mjs'
import { debianChangelog, debianPage, debianPages } from './debian-manual.mjs'
import { nodeBinary, shippedRelease } from './node-binaries.mjs'
import { noticesFile } from './notices.mjs'
import { at, cache, manifest } from './project.mjs'
import { isTaggedRelease, setDefaultImage } from './publication.mjs'
import { run, Stop } from './run.mjs'

/** @import { Publication } from './publication.mjs' */

/**
 * Debian's names of architectures.
 *
 * @type {Partial<Record<string, string>>}
 */
const architectures = { x64: 'amd64', arm64: 'arm64' }

/**
 * Install paths of the files in deploy/debian. `postinst` copies the defaults to /etc/carillon once. As conffiles,
 * they would stop an upgrade at a question whenever both the user and the package have changed one.
 */
const installed = {
  carillon: 'usr/bin/carillon',
  'check-upgrade': 'usr/lib/carillon/check-upgrade',
  'upgrade-check.conf': 'usr/lib/carillon/upgrade-check.conf',
  'carillon.service': 'usr/lib/systemd/system/carillon.service',
  'service.conf': 'usr/share/carillon/defaults/service.conf',
  'carillon.yaml': 'usr/share/carillon/defaults/carillon.yaml',
  'carillon.schema.json': 'usr/share/carillon/carillon.schema.json',
  'root-scripts.conf': 'usr/share/carillon/root-scripts.conf',
  'example.yaml': 'usr/share/carillon/defaults/manifests/example.yaml',
}
const maintainerScripts = ['postinst', 'prerm', 'postrm']
const programs = ['carillon', 'check-upgrade', ...maintainerScripts]

/**
 * @param {string} command
 * @param {string[]} args
 * @param {string} failure
 * @param {NodeJS.ProcessEnv} [env]
 */
async function must(command, args, failure, env) {
  const { code, output } = await run(command, args, { capture: true, env })
  if (code !== 0) throw new Stop(`${output}${failure}`)
  return output.trim()
}

/**
 * Returns the Debian version: the package version for a tagged release. Other builds append the commit time
 * and ID (the current time if the tree is dirty), so that apt treats a newer build as an upgrade.
 */
export async function debianVersionOfBuild() {
  // With `~`, a prerelease sorts before its release.
  const version = manifest.version.replace('-', '~')
  if (await isTaggedRelease()) return version
  /** @param {...string} args */
  const git = async (...args) => {
    const { code, output } = await run('git', ['-C', at(), ...args], { capture: true, env: { TZ: 'UTC' } })
    return code === 0 ? output.trim() : undefined
  }
  const changes = await git('status', '--porcelain')
  const commit = await git('log', '-1', '--date=format-local:%Y%m%d%H%M%S', '--format=%cd.%h')
  const now = new Date().toISOString().replace(/\D/g, '').slice(0, 14)
  return `${version}+${changes === '' ? commit : now}`
}

/**
 * Returns the highest symbol version with this prefix (such as GLIBC) that the binaries require.
 *
 * @param {string} prefix
 * @param {string[]} files
 */
function newestSymbol(prefix, files) {
  const found = files.flatMap(file => [
    ...readFileSync(file, 'latin1').matchAll(new RegExp(`${prefix}_(\\d+(?:\\.\\d+)+)\0`, 'g')),
  ])
  const compare = new Intl.Collator('en', { numeric: true }).compare
  return found
    .map(([, version]) => version)
    .sort(compare)
    .at(-1)
}

/**
 * Copies the build to `to` and prunes it to the runtime files for this Node and `arch`. Returns the paths of
 * the native addon.
 *
 * @param {string} to
 * @param {string} node
 * @param {string} arch
 */
async function copyProgram(to, node, arch) {
  const compiled = await must(
    node,
    [at('packages/cli/scripts/code-cache.mjs')],
    'The program could not be compiled.',
  )
  mkdirSync(to, { recursive: true })
  const files = ['LICENSE', 'package.json', 'pnpm-lock.yaml', 'pnpm-workspace.yaml']
  for (const file of files) cpSync(at(file), join(to, file))
  for (const name of readdirSync(at('packages')))
    for (const part of ['package.json', 'bin', 'dist', 'prebuilds'])
      if (existsSync(at('packages', name, part)))
        cpSync(at('packages', name, part), join(to, 'packages', name, part), {
          recursive: true,
          filter: path => !path.endsWith('.cache') || (arch === process.arch && compiled.includes(path)),
        })
  const pnpm = ['npx', '--yes', manifest.packageManager]
  await must(
    process.execPath,
    [at('scripts/production-tree.mjs'), to, ...pnpm],
    'The production dependencies could not be installed.',
  )
  for (const file of files.slice(1)) rmSync(join(to, file))
  const prebuilds = join(to, 'packages/sockets/prebuilds')
  const own = `linux-${arch}`
  for (const name of readdirSync(prebuilds))
    if (name !== own) rmSync(join(prebuilds, name), { recursive: true })
  return readdirSync(join(prebuilds, own)).map(file => join(prebuilds, own, file))
}

/**
 * Computes Installed-Size in KiB. Rounds up per file, so the result does not depend on the file system.
 *
 * @param {string} folder
 * @returns {number}
 */
function sizeOf(folder) {
  const sizes = readdirSync(folder, { withFileTypes: true }).map(entry => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return sizeOf(path)
    // The size of the V8 code cache varies between builds.
    return entry.isFile() && !path.endsWith('.cache') ? Math.ceil(statSync(path).size / 1024) : 1
  })
  return sizes.reduce((sum, size) => sum + size, 1)
}

/**
 * Builds the Debian package from the current build into `folder` and returns its file name. `arch` is Node's
 * name for the architecture. Tests turn `compression` off.
 *
 * @param {{ folder?: string, compression?: string, version?: string, arch?: string, publication?: Publication | undefined }} [options]
 */
export async function debianPackage({
  folder = at(),
  compression = 'xz',
  version,
  arch = process.arch,
  publication,
} = {}) {
  const architecture = architectures[arch]
  if (architecture === undefined) throw new Stop(`Unsupported architecture ${arch}. Use x64 or arm64.`)
  const [own, node] = [await nodeBinary(shippedRelease), await nodeBinary(shippedRelease, arch)]
  if (own.path === undefined) throw new Stop(own.reason)
  if (node.path === undefined) throw new Stop(node.reason)
  const root = cache('deb')
  rmSync(root, { recursive: true, force: true })
  const program = join(root, 'usr/lib/carillon')
  const addon = await copyProgram(program, own.path, arch)
  if (publication !== undefined) setDefaultImage(join(program, 'packages/cli/package.json'), publication)
  cpSync(node.path, join(program, 'node'))
  /**
   * @param {string} name
   * @param {string} path
   */
  const put = (name, path) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    cpSync(at('deploy/debian', name), join(root, path))
    chmodSync(join(root, path), programs.includes(name) ? 0o755 : 0o644)
  }
  for (const [name, path] of Object.entries(installed)) put(name, path)
  for (const name of maintainerScripts) put(name, `DEBIAN/${name}`)
  // Host-specific unit overrides live next to the manifests, linked as a systemd drop-in.
  mkdirSync(join(root, 'usr/lib/systemd/system/carillon.service.d'))
  symlinkSync('/etc/carillon/service.conf', join(root, 'usr/lib/systemd/system/carillon.service.d/host.conf'))
  mkdirSync(join(root, 'etc/carillon/manifests'), { recursive: true })
  version ??= await debianVersionOfBuild()
  const binaries = [join(program, 'node'), ...addon]
  const documents = join(root, 'usr/share/doc/carillon')
  mkdirSync(documents, { recursive: true })
  cpSync(at('LICENSE'), join(documents, 'copyright'))
  // Minimal systems delete all of /usr/share/doc, except for the file `copyright`.
  const notices = [at('scripts/notices.mjs'), join(dirname(node.path), '../LICENSE'), program]
  await must(process.execPath, notices, 'The notices file could not be written.')
  symlinkSync(`../../../lib/carillon/${noticesFile}`, join(documents, noticesFile))
  for (const page of debianPages) {
    const path = join(documents, page)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, debianPage(page, publication))
  }
  writeFileSync(join(documents, 'CHANGELOG.md'), debianChangelog(publication))
  await must('chmod', ['--recursive', 'u=rwX,go=rX', root], 'File permissions could not be set.')
  const homepage = publication === undefined ? '' : `Homepage: ${publication.site}\n`
  // Few hosts have libatomic1, without which Node does not start. With Pre-Depends, dpkg keeps the installed version on such a host.
  writeFileSync(
    join(root, 'DEBIAN/control'),
    `Package: carillon
Version: ${version}
Architecture: ${architecture}
Maintainer: The Carillon authors <carillon@localhost>
Installed-Size: ${sizeOf(root)}
Pre-Depends: libatomic1
Depends: libc6 (>= ${newestSymbol('GLIBC', binaries)}), libstdc++6, passwd, init-system-helpers
Recommends: nftables
Section: net
Priority: optional
${homepage}Description: virtual IP failover for Linux hosts
 Hosts elect an owner for each virtual IP, announce it with ARP, NDP or BGP,
 and fail over within about 0.15 s.
`,
  )
  // GitHub renames a download whose name has `~`, and the checksums would not find it.
  const file = `carillon_${version.replace('~', '-')}_${architecture}.deb`
  const args = ['--root-owner-group', `-Z${compression}`, '-z1', '--build', root, join(folder, file)]
  // The compressed output depends on the number of threads.
  const env = { SOURCE_DATE_EPOCH: String(await changedAt()), DPKG_DEB_THREADS_MAX: '1' }
  await must('dpkg-deb', args, 'dpkg-deb could not make the package.', env)
  return file
}
