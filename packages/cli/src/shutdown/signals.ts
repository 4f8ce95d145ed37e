// SIGHUP, SIGUSR1 and SIGUSR2. By default, SIGHUP and SIGUSR2 end a Node process without a handover, and SIGUSR1 opens
// the inspector's port. Administrators send all three out of habit, because keepalived and other daemons expect them.
//
// A daemon logs and ignores all three, unless SIGHUP reloads its configuration file. Any other command belongs to a terminal: it ignores SIGUSR1 and SIGUSR2, and
// treats SIGHUP as SIGTERM. The listeners are never removed, so they also cover the shutdown.

import type { Logger } from '@carillon/runtime'

let isDaemon = false
let isStopping = false
let log: Logger | undefined
let reload: (() => void) | undefined
/** Signals that arrived before the daemon had a logger. */
const unlogged = new Set<NodeJS.Signals>()

/** Installs the listeners. Only the main program of a process calls this. */
export function handleSignals(): void {
  process.on('SIGHUP', hangUp)
  process.on('SIGUSR1', ignore)
  process.on('SIGUSR2', ignore)
  closeInspector()
}

/** Makes this process outlive its terminal: SIGHUP is ignored from now on. */
export function markAsDaemon(): void {
  isDaemon = true
}

/** Records that the shutdown has begun, which SIGHUP must not interrupt. */
export function markAsStopping(): void {
  isStopping = true
}

/** Logs each ignored signal, including those that arrived earlier. */
export function logIgnoredSignals(logger: Logger): void {
  log = logger
  for (const signal of unlogged) ignore(signal)
  unlogged.clear()
}

/** Makes SIGHUP call `listener`. Call it before `logIgnoredSignals`, so that an earlier SIGHUP counts too. */
export function reloadOnHangUp(listener: () => void): void {
  reload = listener
  const isPending = unlogged.has('SIGHUP')
  unlogged.delete('SIGHUP')
  if (isPending) listener()
}

function ignore(signal: NodeJS.Signals): void {
  if (log) log.warn({ signal }, `ignoring ${signal}; SIGTERM stops this process`)
  else unlogged.add(signal)
}

function hangUp(): void {
  if (reload && !isStopping) {
    reload()
    return
  }
  // A closing terminal sends SIGHUP more than once, and a second SIGTERM would end the process at once.
  if (isDaemon || isStopping) {
    ignore('SIGHUP')
    return
  }
  markAsStopping()
  process.kill(process.pid, 'SIGTERM')
}

/** Closes the inspector's port if a SIGUSR1 opened it while Node was starting, before any script could listen. */
function closeInspector(): void {
  const nodeOptions = [...process.execArgv, process.env.NODE_OPTIONS ?? ''].join(' ')
  const isRequested = /--inspect(?:-brk|-wait)?(?:[=\s]|$)/.test(nodeOptions)
  if (isRequested || !process.features.inspector) return
  const inspector = process.getBuiltinModule('node:inspector')
  if (inspector.url() !== undefined) inspector.close()
}
