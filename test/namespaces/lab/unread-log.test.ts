import { execFileSync } from 'node:child_process'
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const other = '10.77.0.101'

/** A FIFO for a log, which the test can fill and drain. */
class Pipe implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'carillon-pipe-'))
  readonly #reader: number
  /** The write end, in blocking mode. */
  readonly descriptor: number

  constructor() {
    const path = join(this.#folder, 'log')
    execFileSync('mkfifo', [path])
    // Open for reading and writing, so that the open call does not block.
    this.#reader = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
    this.descriptor = openSync(path, 'w')
  }

  /** Fills the pipe buffer. */
  fill(): void {
    try {
      for (;;) writeSync(this.#reader, '.'.repeat(1024))
    } catch {
      // EAGAIN: the pipe is full.
    }
  }

  /** Drains the pipe and returns its content without the filler. */
  read(): string {
    const into = Buffer.alloc(1 << 20)
    let length = 0
    try {
      for (;;) length += readSync(this.#reader, into, length, into.length - length, null)
    } catch {
      // EAGAIN: the pipe is empty.
    }
    return into.toString('utf8', 0, length).replace(/^\.+/, '')
  }

  [Symbol.dispose](): void {
    closeSync(this.#reader)
    closeSync(this.descriptor)
    rmSync(this.#folder, { recursive: true })
  }
}

describeLab('a speaker whose log pipe is full', ['arping', 'mkfifo'], () => {
  let lab: SpeakerLab
  let pipe: Pipe

  beforeAll(async () => {
    const manifests = cluster(['node-a'], service('web', { addresses: [vip] }))
    lab = await SpeakerLab.build('unread', { nodes: ['node-a'], manifests })
    pipe = new Pipe()
    pipe.fill()
    await lab.start(['node-a'], ['--garp-count', '1'], { stdio: ['ignore', 'ignore', pipe.descriptor] })
  })

  afterAll(async () => {
    await lab?.[Symbol.asyncDispose]()
    pipe?.[Symbol.dispose]()
  })

  it('keeps announcing and applies manifest changes', async () => {
    expect(await lab.waitForOwner('default/web', owner => owner !== null)).toBe('node-a')
    expect(await lab.arping(vip)).toHaveLength(1)
    await lab.edit(service('late', { addresses: [other] }), 'late.yaml')
    await lab.waitForOwner('default/late', owner => owner === 'node-a')
    expect(await lab.arping(other)).toHaveLength(1)
  })

  it('writes the buffered lines in order once the pipe is drained', async () => {
    let text = pipe.read()
    const output = await eventually('log lines for both VIPs', () => {
      text += pipe.read()
      return text.includes(other) ? text : undefined
    })
    const lines = output.trimEnd().split('\n')
    const times = lines.map(line => (JSON.parse(line) as { time: string }).time)
    expect(times).toEqual([...times].sort())
    expect(output.indexOf(vip)).toBeGreaterThan(-1)
    expect(output.indexOf(vip)).toBeLessThan(output.indexOf(other))
  })

  it('exits on SIGTERM, although the pipe is never drained', async () => {
    pipe.fill()
    lab.signal('node-a', 'SIGTERM')
    expect(await lab.exited('node-a')).toBe(0)
  })
})
