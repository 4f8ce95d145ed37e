import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env, execPath } from 'node:process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'

interface Ended {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/** An environment variable that marks every process of a run, even after its parent has changed. */
const mark = `CARILLON_TEST_RUN=demonstration-${process.pid}`

/** The command lines of marked processes that are still running. */
function left(): readonly string[] {
  const found: string[] = []
  for (const pid of readdirSync('/proc').filter(name => /^\d+$/.test(name))) {
    try {
      if (Number(pid) === process.pid || !readFileSync(`/proc/${pid}/environ`, 'utf8').includes(mark))
        continue
      found.push(readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' '))
    } catch {
      // The process has exited in the meantime.
    }
  }
  return found
}

// Other labs may be running on this machine.
const namespaces = (): readonly string[] =>
  execFileSync('ip', ['netns', 'list'], { encoding: 'utf8' })
    .split('\n')
    .filter(name => name.startsWith('carillon-lab-'))

function start(
  through: readonly string[],
  ...args: readonly string[]
): { child: ChildProcess; ended: Promise<Ended>; out: () => string } {
  const [command, ...words] = [...through, execPath, bin, 'lab', ...args] as [string, ...string[]]
  const [key = '', value = ''] = mark.split('=')
  const child = spawn(command, words, {
    // A separate process group, so that SIGINT can reach all its processes, as Ctrl-C does.
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...env, TMPDIR: folder, [key]: value },
  })
  let [out, err] = ['', '']
  child.stdout?.on('data', (chunk: Buffer) => {
    out += chunk.toString()
  })
  child.stderr?.on('data', (chunk: Buffer) => {
    err += chunk.toString()
  })
  const ended = new Promise<Ended>(resolve => child.once('close', code => resolve({ code, out, err })))
  return { child, ended, out: () => out }
}

let folder = ''

describeLab('carillon lab', ['unshare', 'setpriv'], () => {
  const before = namespaces()

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-test-'))
    execFileSync('chmod', ['777', folder])
  })

  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  const expectNothingLeft = async (): Promise<void> => {
    await eventually('all processes to exit', () => (left().length === 0 ? true : undefined))
    expect(namespaces()).toEqual(before)
    expect(readdirSync(folder)).toEqual([])
  }

  it.each([[[]], [['--pair']]])('prints a readable report, exits and cleans up: %j', async args => {
    const { code, out, err } = await start([], ...args).ended
    expect(err).toBe('')
    expect(code).toBe(0)
    expect(out).toContain('10.77.0.100')
    expect(out.match(/downtime: \d+ ms/g)).toHaveLength(11)
    await expectNothingLeft()
  })

  it('cleans up when interrupted with Ctrl-C', async () => {
    const { child, ended, out } = start([])
    await eventually('the first failover', () => (out().includes('is no longer eligible') ? true : undefined))
    const pressed = performance.now()
    process.kill(-(child.pid ?? 0), 'SIGINT')
    expect((await ended).code).toBe(130)
    expect(performance.now() - pressed).toBeLessThan(5000)
    await expectNothingLeft()
  })

  describe('as a non-root user', () => {
    const identity = ['--reuid', '65534', '--regid', '65534', '--clear-groups']

    it('prints a JSON report if the kernel allows user namespaces', async context => {
      let why: string | undefined
      const probe = ['unshare', '--user', '--map-root-user', '--net', 'true']
      try {
        execFileSync('setpriv', [...identity, ...probe], { stdio: 'ignore' })
        execFileSync('setpriv', [...identity, execPath, bin, '--version'], { stdio: 'ignore' })
      } catch {
        why = 'needs user namespaces for users who are not root, and files that they can read'
      }
      context.skip(why !== undefined, why)
      const { code, out, err } = await start(['setpriv', ...identity], '--json').ended
      expect(err).toBe('')
      expect(code).toBe(0)
      const report = JSON.parse(out)
      expect(report).toMatchObject({ address: '10.77.0.100', owner: expect.stringMatching(/^node-[abc]$/) })
      const [away, home, ...others] = report.moves
      expect(away).toMatchObject({ from: report.owner, changes: 1 })
      expect(home).toMatchObject({ from: away.to, to: report.owner, changes: 1 })
      expect(others).toHaveLength(8)
      expect(report.stays).toMatchObject([{ from: report.owner, to: report.owner, changes: 0 }])
      await expectNothingLeft()
    })
  })
})
