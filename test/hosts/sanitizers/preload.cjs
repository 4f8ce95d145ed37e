// Preloaded with --require: loads the sanitized addon in place of the normal one, and records each load.
const { appendFileSync } = require('node:fs')
const { basename, join } = require('node:path')
const { isMainThread } = require('node:worker_threads')

const { SANITIZED_ADDON: addon, SANITIZED_LOADS: loads } = process.env
if (!addon || !loads) throw new Error('SANITIZED_ADDON and SANITIZED_LOADS are required')

// Programs such as `ip` start much faster without the runtime. Node child processes get it from node.sh.
delete process.env.LD_PRELOAD
process.execPath = join(__dirname, 'node.sh')

const { dlopen } = process
process.dlopen = (module, file, ...flags) => {
  const isOurs = /^sockets(\.\w+)?\.node$/.test(basename(file))
  dlopen(module, isOurs ? addon : file, ...flags)
  if (isOurs) appendFileSync(loads, `${isMainThread ? 'main' : 'worker'}\n`)
}
