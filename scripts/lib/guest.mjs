// Runs a command on another kernel, in qemu. The guest needs no KVM, and has no network card. It sees the files of this machine,
// and can write only to the repository.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cache, root } from './project.mjs'
import { run } from './run.mjs'

/** @import { Kernel } from './distribution-kernel.mjs' */
/** @typedef {(command: string, args: readonly string[], options: { env: NodeJS.ProcessEnv }) => Promise<{ code: number }>} Runner */

/** Ends a guest that hangs. */
const timeLimit = '20m'

/** @param {string} word */
const quoted = word => `'${word.replaceAll("'", `'\\''`)}'`

const kernelOptions = [
  'console=ttyS0 quiet loglevel=1 panic=-1',
  // Work that is useless in this guest, and slow in an emulator.
  'mitigations=off nokaslr init_on_alloc=0 cryptomgr.notests',
  'tsc=reliable no_timer_check random.trust_cpu=on',
]

/**
 * The first process of the guest. It writes the command's exit code to `exitFile`.
 *
 * @param {Kernel} kernel
 * @param {readonly string[]} words
 * @param {string} exitFile
 */
const scriptOf = ({ modules, busybox }, words, exitFile) => `export PATH=${quoted(process.env.PATH ?? '')}
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
mount -t tmpfs tmpfs /run
# The repository may be below /tmp, which the guest replaces.
mkdir /run/repository
mount -t 9p -o trans=virtio,version=9p2000.L,msize=512000,cache=loose repository /run/repository
mount -t tmpfs tmpfs /tmp
mkdir -p ${quoted(root)}
mount --bind /run/repository ${quoted(root)}
# A test withholds a module from the kernel with the line "install NAME false" in a file of /run/modprobe.d.
mkdir /run/modprobe.d
cat > /run/modprobe <<'END'
#!/bin/sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin exec modprobe --config /run/modprobe.d --dirname ${quoted(modules)} "$@"
END
chmod +x /run/modprobe
echo /run/modprobe > /proc/sys/kernel/modprobe
ip link set lo up
echo "Linux $(uname -r), $(nft --version)"
cd ${quoted(root)}
${words.map(quoted).join(' ')} < /dev/null
echo $? > ${quoted(exitFile)}
sync
${quoted(busybox)} poweroff -f
`

/**
 * @param {Kernel} kernel
 * @returns {Runner}
 */
export function guestRunner(kernel) {
  return async (command, args, { env }) => {
    const folder = mkdtempSync(cache('guest-'))
    const script = join(folder, 'init.sh')
    const exitFile = join(folder, 'exit')
    const consoleFile = join(folder, 'console')
    const variables = Object.entries({
      HOME: '/tmp',
      NO_COLOR: '1',
      CI: 'true',
      CARILLON_GUEST: '1',
      ...env,
    }).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`))
    writeFileSync(script, scriptOf(kernel, ['env', ...variables, command, ...args], exitFile))
    /** @type {(tag: string, path: string) => string} */
    const share = (tag, path) =>
      `local,mount_tag=${tag},path=${path.replaceAll(',', ',,')},security_model=none,multidevs=remap`
    const options = [
      ['-accel', 'tcg,tb-size=1024'],
      // A CPU without AVX is faster to emulate. Without RDRAND, the guest would wait for entropy.
      ['-cpu', 'Nehalem,+rdrand'],
      // The guest's clock counts instructions, as on a CPU with 1 GHz. Timeouts therefore hold, however slow the emulation is.
      ['-icount', 'shift=0'],
      ['-m', '3072'],
      ['-nodefaults', '-no-reboot', '-display', 'none', '-serial', `file:${consoleFile}`],
      ['-virtfs', `${share('root', '/')},readonly=on`],
      ['-virtfs', share('repository', root)],
      ['-kernel', kernel.image, '-initrd', kernel.initramfs],
      ['-append', [...kernelOptions, `script="${script}"`].join(' ')],
    ]
    try {
      await run('timeout', ['--foreground', timeLimit, 'qemu-system-x86_64', ...options.flat()])
      // Printed as a whole, because guests run side by side.
      if (existsSync(consoleFile)) process.stdout.write(readFileSync(consoleFile))
      return { code: existsSync(exitFile) ? Number(readFileSync(exitFile, 'utf8')) : 1 }
    } finally {
      rmSync(folder, { recursive: true })
    }
  }
}
