// Runs the tests of @carillon/sockets in a second Vitest process, against a build of the addon with AddressSanitizer and UBSan. That
// build has its own path, so concurrent tests keep loading the normal addon.
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { env, execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'

const at = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url))
const addon = at('node_modules/.cache/carillon/sockets-sanitized.node')

/** Arguments of `unshare`. A finding aborts a test before its cleanup, so its processes and namespaces must end with the run. */
const isolated = [
  ...['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'],
  ...[
    'sh',
    '-ec',
    'mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns; ip link set lo up; exec "$@"',
    'sh',
  ],
]

/** The path of a runtime library of the compiler; undefined if it is not installed. */
function runtimeLibrary(name: string): string | undefined {
  const path = spawnSync('g++', [`-print-file-name=${name}`], { encoding: 'utf8' }).stdout.trim()
  return isAbsolute(path) ? path : undefined
}

describeLab('native addon', ['g++', 'unshare'], () => {
  test('passes its tests under AddressSanitizer and UBSan', { timeout: 300_000 }, async context => {
    const [asan, ubsan] = ['libasan.so', 'libubsan.so'].map(runtimeLibrary)
    context.skip(!asan || !ubsan, 'needs libasan and libubsan, which this machine lacks')
    const builder = at('packages/sockets/scripts/build-native.mjs')
    await promisify(execFile)(execPath, [builder, '--sanitize', addon], { env: { ...env, CXX: 'g++' } })
    const binary = readFileSync(addon, 'latin1')
    expect(['__asan_report_', '__ubsan_handle_'].filter(symbol => !binary.includes(symbol))).toEqual([])

    const folder = mkdtempSync(join(tmpdir(), 'carillon-sanitizers-'))
    context.onTestFinished(() => rmSync(folder, { recursive: true }))
    const loads = join(folder, 'loads')
    writeFileSync(loads, '')
    // ASan reports go to files, so they count even in a child process whose exit status no test checks. UBSan prints to stderr and exits.
    const logPath = `log_path=${join(folder, 'report')}`
    const config = at('test/namespaces/hosts/sanitizers/vitest.config.ts')
    const vitest = spawn(
      'unshare',
      [...isolated, execPath, at('node_modules/vitest/vitest.mjs'), 'run', '--config', config],
      {
        env: {
          ...env,
          SANITIZER_RUNTIME: asan,
          SANITIZED_NODE: execPath,
          SANITIZED_ADDON: addon,
          SANITIZED_LOADS: loads,
          // Node and the programs that tests start do not free everything at exit. A large quarantine slows every fork.
          ASAN_OPTIONS: `detect_leaks=0:quarantine_size_mb=16:detect_stack_use_after_return=1:${logPath}`,
          UBSAN_OPTIONS: 'print_stacktrace=1',
        },
        stdio: ['ignore', 'pipe', 'pipe'],
        timeout: 240_000,
        killSignal: 'SIGKILL',
      },
    )
    let output = ''
    for (const stream of [vitest.stdout, vitest.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text
      })
    const [status] = await once(vitest, 'close')

    const reports = readdirSync(folder).filter(name => name.startsWith('report'))
    expect(reports.map(name => readFileSync(join(folder, name), 'utf8')).join('\n')).toBe('')
    expect(status, output).toBe(0)
    const threads = new Set(readFileSync(loads, 'utf8').split('\n').filter(Boolean))
    expect(threads, 'threads that loaded the sanitized addon').toEqual(new Set(['main', 'worker']))
  })
})
