import { spawn } from 'node:child_process'
import { CarillonError } from '@carillon/runtime'
import { execute } from './lab-net.ts'

const marker = 'CARILLON_LAB_INSIDE'

const advice =
  'run it as root, or allow unprivileged user namespaces (sysctl kernel.unprivileged_userns_clone=1, kernel.apparmor_restrict_unprivileged_userns=0)'

/** Whether this process runs in the namespaces that `enter` makes. */
export const inside = (): boolean => process.env[marker] === '1'

const namespaces = [
  ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']),
  ...['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'],
]

/** The programs that a lab runs, with their Debian packages. */
const tools = { unshare: 'util-linux', ip: 'iproute2', sysctl: 'procps' }

/** Returns why this host cannot build a lab of network namespaces, or undefined if it can. */
export async function whyNoNamespaces(): Promise<CarillonError | undefined> {
  const unavailable = (message: string, details = {}): CarillonError =>
    new CarillonError('LAB_UNAVAILABLE', message, details)
  if (process.platform !== 'linux')
    return unavailable('the lab needs network namespaces, which only Linux has')
  for (const [tool, debian] of Object.entries(tools)) {
    const { code } = await execute('sh', ['-c', `command -v ${tool}`])
    if (code !== 0)
      return unavailable(`the lab needs the program "${tool}" (Debian package ${debian})`, { tool })
  }
  const { code, stderr } = await execute('unshare', [...namespaces, 'true'])
  return code === 0
    ? undefined
    : unavailable(`this user cannot create namespaces (${stderr.trim()}): ${advice}`)
}

/**
 * Re-runs this command in new network, mount and PID namespaces, plus a user namespace if not root. The
 * kernel removes everything when the first process exits. Returns the exit code.
 */
export async function enter(): Promise<number> {
  const script = 'mount -t tmpfs tmpfs /run && exec "$0" "$@"'
  const child = spawn(
    'unshare',
    [...namespaces, 'sh', '-c', script, process.execPath, ...process.execArgv, ...process.argv.slice(1)],
    { stdio: 'inherit', env: { ...process.env, [marker]: '1' } },
  )
  // The lab also receives Ctrl-C from the terminal and cleans up; this process exits after it.
  process.on('SIGINT', () => {})
  process.once('SIGTERM', () => child.kill('SIGKILL'))
  return await new Promise(resolve =>
    child.once('exit', (code, signal) => resolve(signal ? 130 : (code ?? 1))),
  )
}
