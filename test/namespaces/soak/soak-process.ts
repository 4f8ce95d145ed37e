import type { ChildProcess } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execute, type LabNet } from '@carillon/cli/unstable'
import { bin } from '../../support/lab/speaker-lab.ts'
import { LogFile } from './log-file.ts'
import { SmallDisk } from './small-disk.ts'

/** Number of log lines kept for a report. */
const kept = 60

/** Disk size: enough for the log and two copies of the manifests, as during an atomic replacement. */
const diskMegabytes = 3

const libraries = '/usr/lib'

/** Returns the path of libfaketime, or undefined if it is not installed. */
const clockLibrary = (): string | undefined =>
  readdirSync(libraries)
    .map(folder => join(libraries, folder, 'faketime', 'libfaketimeMT.so.1'))
    .find(path => existsSync(path))

/** The program on a lab host, with its own small disk and clock, and the log on that disk. */
export class SoakProcess implements AsyncDisposable {
  readonly name: string
  readonly disk: SmallDisk
  /** Resident memory samples, by seconds of uptime. */
  readonly memory: { readonly second: number; readonly kilobytes: number }[] = []
  /** Unexpected error log lines. */
  readonly unexpectedErrors: string[] = []
  /** Unexpected exits. */
  readonly unexpectedExits: string[] = []
  readonly #net: LabNet
  readonly #host: string
  readonly #clock: string
  readonly #log: LogFile
  readonly #recentLines: string[] = []
  #allowedErrors: { readonly pattern: RegExp; rounds: number }[] = []
  #process: ChildProcess | undefined
  #exit: Promise<void> = Promise.resolve()
  #startedAt = 0
  #ending: NodeJS.Signals | undefined

  private constructor(net: LabNet, name: string, host: string, disk: SmallDisk) {
    this.#net = net
    this.#host = host
    this.name = name
    this.disk = disk
    this.#clock = `${disk.path}.clock`
    this.#log = new LogFile(join(disk.path, 'log'))
    this.stepClock(0)
  }

  /** @param scratch the directory in which its disk is mounted */
  static async on(net: LabNet, host: string, name: string, scratch: string): Promise<SoakProcess> {
    return new SoakProcess(net, name, host, await SmallDisk.mount(join(scratch, name), diskMegabytes))
  }

  get pid(): number | undefined {
    return this.#process?.pid
  }

  /** Whether it is stopped by a signal. */
  get frozen(): boolean {
    return this.pid !== undefined && /^State:\s+T/m.test(readFileSync(`/proc/${this.pid}/status`, 'utf8'))
  }

  /** Starts the program with this command line. */
  start(words: readonly string[]): void {
    const library = clockLibrary()
    const clock = {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: this.#clock,
      FAKETIME_CACHE_DURATION: '1',
      // Like a change of a host's clock: measured durations are not affected.
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    }
    const child = this.#net.spawn(this.#host, process.execPath, [bin, ...words], {
      stdio: ['ignore', this.#log.file, this.#log.file],
      env: { ...process.env, ...(library === undefined ? {} : clock) },
    })
    this.#process = child
    this.#startedAt = performance.now()
    this.#ending = undefined
    this.#exit = new Promise(resolve =>
      child.once('exit', (code, signal) => {
        const isExpected = this.#ending === 'SIGTERM' ? code === 0 : this.#ending === signal
        this.readLog()
        this.#log.trim(true)
        if (!isExpected) this.unexpectedExits.push(`${this.name} ended with ${signal ?? code}`)
        if (this.#process === child) this.#process = undefined
        forgetClock(child.pid)
        resolve()
      }),
    )
  }

  /** Offsets the process's wall clock from the machine's by `seconds`. */
  stepClock(seconds: number): void {
    writeFileSync(this.#clock, `${seconds < 0 ? '' : '+'}${seconds}\n`)
  }

  signal(signal: NodeJS.Signals): void {
    if (this.pid !== undefined) process.kill(this.pid, signal)
  }

  /** Sends a signal and resolves when the process has exited. */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.#ending = signal
    this.memory.length = 0
    this.signal(signal)
    await this.#exit
  }

  /** Fills the disk, so that neither the log nor any other file can grow. */
  fillDisk(): void {
    this.disk.fill()
    this.#log.fillPage()
  }

  /** Limits the process to `more` additional file descriptors, or restores the normal limit if `more` is undefined. */
  async limitFiles(more: number | undefined): Promise<void> {
    if (this.pid === undefined) return
    const open = readdirSync(`/proc/${this.pid}/fd`).length
    const limit = more === undefined ? '4096' : `${open + more}`
    await execute('prlimit', ['--pid', String(this.pid), `--nofile=${limit}:`])
  }

  /** Samples the resident memory. */
  sampleMemory(): void {
    this.#log.trim()
    if (this.pid === undefined) return
    try {
      const kilobytes = Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${this.pid}/status`, 'utf8'))?.[1])
      const second = (performance.now() - this.#startedAt) / 1000
      if (Number.isFinite(kilobytes)) this.memory.push({ second, kilobytes })
    } catch {
      // The process has just exited, which is reported elsewhere.
    }
  }

  /** Allows error log lines that match `pattern`, because the current faults explain them. */
  allowErrors(pattern: RegExp, { rounds = 1 } = {}): void {
    this.#allowedErrors.push({ pattern, rounds })
  }

  /** Call at the start of each round. */
  expireAllowedErrors(): void {
    this.#allowedErrors = this.#allowedErrors.filter(allowed => --allowed.rounds > 0)
  }

  /** Reads and checks the new log lines. */
  readLog(): void {
    for (const line of this.#log.lines()) this.#checkLine(line)
  }

  /** Whether a recent log line matches `pattern`. */
  hasLogged(pattern: RegExp): boolean {
    this.readLog()
    return this.#recentLines.some(line => pattern.test(line))
  }

  /** Returns diagnostics for a failure report: the process state, the extra lines in `known`, and the recent log. */
  report(...known: readonly string[]): string {
    this.readLog()
    const state = this.pid === undefined ? 'not running' : this.frozen ? 'frozen' : 'running'
    return [
      `${this.name}: ${state}, ${this.memory.at(-1)?.kilobytes ?? 0} kB`,
      ...known.map(line => `  ${line}`),
      ...this.#recentLines.map(line => `  | ${line.slice(0, 400)}`),
    ].join('\n')
  }

  #checkLine(line: string): void {
    this.#recentLines.push(line)
    if (this.#recentLines.length > kept) this.#recentLines.shift()
    let level: unknown
    try {
      level = (JSON.parse(line) as { readonly level?: unknown }).level
    } catch {
      level = 'none'
    }
    const bad = level === 'error' || level === 'fatal' || level === 'none'
    if (bad && !this.#allowedErrors.some(({ pattern }) => pattern.test(line)))
      this.unexpectedErrors.push(`${this.name}: ${line}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.pid !== undefined) await this.end('SIGKILL')
    this.#log[Symbol.dispose]()
    await this.disk[Symbol.asyncDispose]()
  }
}

/** Removes libfaketime's shared memory, which a killed process leaves behind. */
function forgetClock(pid: number | undefined): void {
  for (const name of [`faketime_shm_${pid}`, `sem.faketime_sem_${pid}`])
    rmSync(join('/dev/shm', name), { force: true })
}
