import { closeSync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs'
import { page } from './small-disk.ts'

/** Size in bytes at which the log is truncated. */
const large = 512 << 10

/** A log that processes append to, read line by line as it grows. */
export class LogFile implements Disposable {
  /** The file descriptor that a process writes to. */
  readonly file: number
  #read = 0
  #rest = ''

  constructor(path: string) {
    this.file = openSync(path, 'a+')
  }

  /** Pads the last page with newlines, so that the next write needs new disk space. */
  fillPage(): void {
    const used = fstatSync(this.file).size % page
    if (used > 0) writeSync(this.file, '\n'.repeat(page - used))
  }

  /** Returns the non-empty lines written since the last call. */
  lines(): readonly string[] {
    const bytes = new Uint8Array(64 << 10)
    for (;;) {
      const count = readSync(this.file, bytes, 0, bytes.length, this.#read)
      if (count === 0) break
      this.#read += count
      // The relevant parts of logs are ASCII; only other text can suffer from a split character.
      this.#rest += Buffer.from(bytes.subarray(0, count)).toString()
    }
    const lines = this.#rest.split('\n')
    this.#rest = lines.pop() ?? ''
    return lines.filter(line => line !== '')
  }

  /** Truncates the log if it is large and ends at a line boundary, or if its process has exited. */
  trim(ended = false): void {
    if (!ended && (this.#read < large || this.#rest !== '')) return
    ftruncateSync(this.file, 0)
    this.#read = 0
    this.#rest = ''
  }

  [Symbol.dispose](): void {
    closeSync(this.file)
  }
}
