import { readFileSync } from 'node:fs'

/** Whether a process exists and has not exited. An orphan stays a zombie where PID 1 does not reap it. */
export function isRunning(pid: number): boolean {
  try {
    return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false
  }
}
