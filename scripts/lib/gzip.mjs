import { renameSync } from 'node:fs'
import { run, Stop } from './run.mjs'

/**
 * Compresses `file` into `to`. Uses the gzip command for reproducibility: the output of Node's zlib depends on
 * the Node version and the CPU.
 *
 * @param {string} file
 * @param {string} to
 */
export async function gzip(file, to) {
  const temporary = `${to}.${process.pid}`
  const pipe = 'gzip -9n < "$1" > "$2"'
  const { code, output } = await run('sh', ['-ec', pipe, 'sh', file, temporary], { capture: true })
  if (code !== 0) throw new Stop(`${output}${file} could not be compressed.`)
  renameSync(temporary, to)
}
