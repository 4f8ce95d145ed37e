// node scripts/image/root.mjs SYSTEM PROGRAM TO: assembles the image's root file system in the folder TO.
// Node and its libraries come from the Debian tree in SYSTEM. Carillon comes from PROGRAM, as pruned by
// production-tree.mjs. No binary in SYSTEM is executed, so it can be of another architecture. The image has
// no shell.
import { spawnSync } from 'node:child_process'
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { noticeSeparator, noticesFile } from '../lib/notices.mjs'
import { copyleftNotice } from './copyleft.mjs'

/**
 * Architectures by the file name of their dynamic loader. `arch` is Node's name for the architecture,
 * `folder` is where binaries expect the loader, and `libraries` is Debian's library folder.
 *
 * @type {Record<string, { arch: string, folder: string, libraries: string }>}
 */
const loaders = {
  'ld-linux-x86-64.so.2': { arch: 'x64', folder: 'lib64', libraries: 'usr/lib/x86_64-linux-gnu' },
  'ld-linux-aarch64.so.1': { arch: 'arm64', folder: 'lib', libraries: 'usr/lib/aarch64-linux-gnu' },
}
/** Shared libraries of Node and the addon (libresolv for DNS), then those of nft, which installs the egress rules. */
const libraries = [
  'libatomic.so.1',
  'libc.so.6',
  'libdl.so.2',
  'libgcc_s.so.1',
  'libm.so.6',
  'libpthread.so.0',
  'libresolv.so.2',
  'libstdc++.so.6',
  'libbsd.so.0',
  'libedit.so.2',
  'libgmp.so.10',
  'libjansson.so.4',
  'libmd.so.0',
  'libmnl.so.0',
  'libnftables.so.1',
  'libnftnl.so.11',
  'libtinfo.so.6',
  'libxtables.so.12',
]
/** The Debian packages that provide these files. */
const packages = [
  'libatomic1',
  'libbsd0',
  'libc6',
  'libedit2',
  'libgcc-s1',
  'libgmp10',
  'libjansson4',
  'libmd0',
  'libmnl0',
  'libnftables1',
  'libnftnl11',
  'libstdc++6',
  'libtinfo6',
  'libxtables12',
  'nftables',
]

const [system, program, to] = process.argv.slice(2).map(path => resolve(path))
if (to === undefined) throw new Error('usage: node scripts/image/root.mjs SYSTEM PROGRAM TO')

/**
 * @param {string} from
 * @param {string} path
 */
const put = (from, path) => {
  mkdirSync(dirname(join(to, path)), { recursive: true })
  copyFileSync(from, join(to, path))
}
/**
 * @param {string} path
 * @param {string} text
 */
const write = (path, text) => {
  mkdirSync(dirname(join(to, path)), { recursive: true })
  writeFileSync(join(to, path), text)
}

const found = Object.keys(loaders).find(name => existsSync(join(system, loaders[name].libraries, name)))
if (found === undefined) throw new Error(`${system} is not a Debian tree of a supported architecture`)
const { arch, libraries: folder, folder: loaderFolder } = loaders[found]

put(join(system, folder, found), join(loaderFolder, found))
chmodSync(join(to, loaderFolder, found), 0o755)
for (const name of libraries) put(join(system, folder, name), join('lib', name))
put(join(system, 'usr/local/bin/node'), 'usr/local/bin/node')
put(join(system, 'usr/sbin/nft'), 'usr/local/bin/nft')
put(join(system, 'usr/local/LICENSE'), 'usr/share/doc/node/copyright')

for (const name of ['LICENSE', noticesFile, 'node_modules', 'packages'])
  cpSync(join(program, name), join(to, 'carillon', name), {
    recursive: true,
    verbatimSymlinks: true,
    // The V8 code cache is architecture-specific.
    filter: path => !path.endsWith('.cache') || path.endsWith(`-${arch}.cache`),
  })
const prebuilds = join(to, 'carillon/packages/sockets/prebuilds')
for (const name of readdirSync(prebuilds))
  if (name !== `linux-${arch}`) rmSync(join(prebuilds, name), { recursive: true })
// Supports `kubectl exec daemonset/carillon-speaker -- carillon status`. The image has no `env`, so the
// shebang names Node directly.
const start = 'carillon/packages/cli/bin/carillon.js'
write(start, readFileSync(join(to, start), 'utf8').replace(/^#!.*/, '#!/usr/local/bin/node'))
symlinkSync(`/${start}`, join(to, 'usr/local/bin/carillon'))

// Vulnerability scanners identify the libraries by these dpkg status files.
const stanzas = readFileSync(join(system, 'var/lib/dpkg/status'), 'utf8').split(/\n\n+/)
for (const name of packages) {
  const stanza = stanzas.find(text => text.startsWith(`Package: ${name}\n`))
  if (stanza === undefined) throw new Error(`${system} has no package ${name}`)
  write(`var/lib/dpkg/status.d/${name}`, `${stanza.trim()}\n`)
  put(join(system, 'usr/share/doc', name, 'copyright'), `usr/share/doc/${name}/copyright`)
}
appendFileSync(join(to, 'carillon', noticesFile), `${noticeSeparator}${copyleftNotice(to)}`)
// The `copyright` files refer to these texts, such as the GPL.
for (const name of readdirSync(join(system, 'usr/share/common-licenses')))
  put(join(system, 'usr/share/common-licenses', name), `usr/share/common-licenses/${name}`)
put(join(system, 'etc/os-release'), 'etc/os-release')
write('etc/passwd', 'root:x:0:0:root:/:/bin/false\nnobody:x:65534:65534:nobody:/:/bin/false\n')
write('etc/group', 'root:x:0:\nnogroup:x:65534:\n')

// Override the umask of the build: the image runs as a non-root user.
const { status } = spawnSync('chmod', ['--recursive', 'u=rwX,go=rX', to], { stdio: 'inherit' })
if (status !== 0) throw new Error('could not set file permissions')
for (const name of ['nft', 'node']) chmodSync(join(to, 'usr/local/bin', name), 0o755)
chmodSync(join(to, start), 0o755)
mkdirSync(join(to, 'tmp'))
chmodSync(join(to, 'tmp'), 0o1777)
