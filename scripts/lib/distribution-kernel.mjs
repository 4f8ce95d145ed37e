// Unpacks the kernel of a distribution, and builds an initramfs with which it boots into the files of this machine.
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { openDebianArchive } from './debian-archive.mjs'
import { cache } from './project.mjs'
import { run, Stop } from './run.mjs'

/**
 * @typedef {object} Kernel
 * @property {string} image
 * @property {string} initramfs mounts the 9p share `root`, and runs the script that `script=` on the kernel's command line names
 * @property {string} modules the folder for `modprobe --dirname`
 * @property {string} busybox
 */

/** The drivers that mount the root file system. */
const bootModules = ['virtio_pci', '9pnet_virtio', '9p']

const init = `#!/busybox sh
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mount -t 9p -o ro,trans=virtio,version=9p2000.L,msize=512000,cache=loose root /root
exec /busybox switch_root /root /bin/sh "$script"
`

/**
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} [cwd]
 */
async function must(command, args, cwd = cache()) {
  const { code, output } = await run(command, args, { capture: true, cwd })
  if (code !== 0) throw new Stop(`${output}Cannot prepare the kernel: ${command} exited with ${code}.`)
  return output
}

/**
 * Downloads a package unless it is cached, and returns its file. For a metapackage, `pattern` selects a dependency.
 *
 * @param {string} suite
 * @param {string} name
 * @param {RegExp} pattern
 */
async function download(suite, name, pattern) {
  const { apt, folder } = await openDebianArchive(suite, 'amd64')
  const planned = await apt(['install', '--simulate', '--no-install-recommends', name])
  const chosen = [...planned.matchAll(/^Inst (\S+)/gm)]
    .map(([, one = '']) => one)
    .find(one => pattern.test(one))
  if (chosen === undefined)
    throw new Stop(`${name} of Debian ${suite} has no package that matches ${pattern}.`)
  const [, file = ''] = (await apt(['download', '--print-uris', chosen])).split(' ')
  // apt prints nothing for a file that it has already downloaded.
  if (file !== '') await apt(['download', chosen])
  return join(folder, file || (readdirSync(folder).findLast(one => one.startsWith(`${chosen}_`)) ?? ''))
}

/**
 * @param {string} folder the unpacked packages
 * @param {string} release
 */
async function buildInitramfs(folder, release) {
  const tree = join(folder, 'initramfs')
  for (const name of ['modules', 'root']) mkdirSync(join(tree, name), { recursive: true })
  copyFileSync(join(folder, 'busybox/bin/busybox'), join(tree, 'busybox'))
  writeFileSync(join(tree, 'init'), init, { mode: 0o755 })
  const commands = await must('modprobe', [
    '-d',
    folder,
    '-S',
    release,
    '--show-depends',
    '-a',
    ...bootModules,
  ])
  const files = new Set([...commands.matchAll(/^insmod (\S+)/gm)].map(([, file = '']) => file))
  // The names sort in the order of the dependencies.
  for (const [i, file] of [...files].entries()) {
    const reader = file.endsWith('.xz') ? 'xzcat' : file.endsWith('.zst') ? 'zstdcat' : 'cat'
    await must('sh', ['-c', `${reader} "$1" > "$2"`, 'sh', file, join(tree, 'modules', `${100 + i}.ko`)])
  }
  await must('sh', ['-c', 'find . | cpio --create --format=newc --quiet > ../initramfs.cpio'], tree)
}

/**
 * @param {string} name a Debian suite such as `bookworm`, or the file of a linux-image package for amd64 that includes its modules
 * @returns {Promise<Kernel>}
 */
export async function unpackKernel(name) {
  const file = name.endsWith('.deb')
    ? resolve(process.env.INIT_CWD ?? '', name)
    : await download(name, 'linux-image-amd64', /^linux-image-\d/)
  if (!existsSync(file)) throw new Stop(`--kernel: ${file} does not exist.`, 2)
  const folder = cache('kernels', basename(file, '.deb'))
  const initramfs = join(folder, 'initramfs.cpio')
  const release = () => readdirSync(join(folder, 'lib/modules'))[0] ?? ''
  if (!existsSync(initramfs)) {
    rmSync(folder, { recursive: true, force: true })
    mkdirSync(folder, { recursive: true })
    await must('dpkg-deb', ['--extract', file, folder])
    const busybox = await download('bookworm', 'busybox-static', /^busybox-static$/)
    await must('dpkg-deb', ['--extract', busybox, join(folder, 'busybox')])
    // Debian 13 has moved the modules to /usr.
    if (!existsSync(join(folder, 'lib'))) symlinkSync('usr/lib', join(folder, 'lib'))
    await must('depmod', ['--basedir', folder, release()])
    await buildInitramfs(folder, release())
  }
  const image = join(folder, 'boot', `vmlinuz-${release()}`)
  return { image, initramfs, modules: folder, busybox: join(folder, 'busybox/bin/busybox') }
}
