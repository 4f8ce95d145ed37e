import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'

export const journalAdvice = '"journalctl -u carillon" shows why'

const pollMs = 100
/** A speaker that cannot start exits within this time. */
const settleMs = 5000

/** The properties `ActiveState` and `SubState` of the unit; empty if systemd does not answer. */
const unitState = (): Promise<string> =>
  new Promise(resolve => {
    const args = ['show', '--property=ActiveState,SubState', 'carillon.service']
    execFile('systemctl', args, { timeout: 2000 }, (_, stdout) => resolve(stdout))
  })

/** Describes a failure of `carillon.service`. Undefined if the unit runs, is stopped or does not exist, and without systemd. */
export async function serviceFailure(): Promise<string | undefined> {
  if (!existsSync('/run/systemd/system')) return undefined
  const deadline = performance.now() + settleMs
  while (performance.now() < deadline) {
    const state = await unitState()
    if (state.includes('ActiveState=failed')) return 'carillon.service has failed'
    if (state.includes('SubState=auto-restart')) return 'carillon.service has exited, and waits to restart'
    // A unit that keeps failing spends half of its time starting and cleaning up.
    const isChanging = /ActiveState=(de)?activating/.test(state)
    if (!isChanging) return undefined
    await pause(pollMs)
  }
  return undefined
}
