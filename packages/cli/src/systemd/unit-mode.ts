import type { Command } from '../command-line/command.ts'
import type { RunOptions } from '../command-line/flags/run.ts'

/**
 * Adapts a command to the units of the Debian package, which set the internal variable `CARILLON_UNIT_MODE`:
 *
 * - `service`, in carillon.service: `carillon run` skips its start on an unconfigured host.
 * - `upgrade-check`, in a temporary copy of that unit: no daemon starts, and `carillon run` only reports why it would not start.
 *
 * Both decide inside the process of `ExecStart`, because no other process sees the flags of an overridden `ExecStart`.
 */
export function inUnitMode(command: Command): Command {
  const mode = process.env.CARILLON_UNIT_MODE
  const { name, isDaemon, run } = command
  if (!isDaemon || !run || (mode !== 'service' && mode !== 'upgrade-check')) return command
  if (name !== 'run') return mode === 'service' ? command : { ...command, run: async () => 0 }
  return {
    ...command,
    async run(options: RunOptions, terminal, argument, origins) {
      if (mode === 'upgrade-check')
        return (await import('./upgrade-check.ts')).checkUpgrade(options, origins, terminal)
      const { isUnconfigured, skipStart } = await import('./unconfigured-host.ts')
      if (await isUnconfigured(options, origins)) return skipStart(terminal)
      return run.call(command, options as never, terminal, argument, origins)
    },
  }
}
