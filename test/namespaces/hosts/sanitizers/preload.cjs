// Preloaded with --require: loads the sanitized addon in place of the normal one, and records each load.
const { appendFileSync } = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const { basename, join } = require('node:path')
const threads = require('node:worker_threads')

const { SANITIZED_ADDON: addon, SANITIZED_LOADS: loads } = process.env
if (!addon || !loads) throw new Error('SANITIZED_ADDON and SANITIZED_LOADS are required')

// Programs such as `ip` start much faster without the runtime. Node child processes get it from node.sh.
delete process.env.LD_PRELOAD
process.execPath = join(__dirname, 'node.sh')

// Carillon starts its threads without the program's preloads.
threads.Worker = class extends threads.Worker {
  /**
   * @param {string | URL} file
   * @param {import('node:worker_threads').WorkerOptions} [options]
   */
  constructor(file, options) {
    const execArgv = [...(options?.execArgv ?? process.execArgv), '--require', __filename]
    super(file, { ...options, execArgv })
  }
}
syncBuiltinESMExports()

const { dlopen } = process
process.dlopen = (module, file, ...flags) => {
  const isOurs = /^sockets(\.\w+)?\.node$/.test(basename(file))
  dlopen(module, isOurs ? addon : file, ...flags)
  if (isOurs) appendFileSync(loads, `${threads.isMainThread ? 'main' : 'worker'}\n`)
}
