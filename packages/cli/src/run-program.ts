import { closeSync, writeFileSync } from 'node:fs'
import { isatty } from 'node:tty'
import { handleSignals } from './shutdown/signals.ts'
import { processTerminal, type Terminal } from './terminal.ts'

/** Runs a command line as the main program of this process, and sets the exit code. */
export async function runProgram(
  run: (argv: readonly string[], terminal: Terminal) => Promise<number>,
): Promise<void> {
  handleSignals()
  closeHungUpTerminalAtExit()
  nameProcess()
  // The reader may close the pipe early ("| head"), and the terminal may hang up. Neither must interrupt a handover.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE' && !isHungUp(error)) throw error
  })
  // A failure to print (a full disk) must not change the exit code.
  process.stderr.on('error', () => {})
  process.exitCode = await run(process.argv.slice(2), processTerminal)
}

const isHungUp = ({ code }: NodeJS.ErrnoException): boolean => code === 'EIO' && process.stdout.isTTY

/** At exit, Node restores the terminal's settings, and aborts if the terminal has hung up. It skips closed descriptors. */
function closeHungUpTerminalAtExit(): void {
  const terminals = [0, 1, 2].filter(descriptor => isatty(descriptor))
  process.once('exit', () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor)
  })
}

/** Sets the process name that `top` and `killall` see. Only Linux has this file. */
function nameProcess(): void {
  try {
    writeFileSync('/proc/self/comm', 'carillon')
  } catch {}
}
