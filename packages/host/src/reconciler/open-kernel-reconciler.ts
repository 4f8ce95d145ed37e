import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { type Logger, type Metrics, systemClock } from '@carillon/runtime'
import { watchKernelChanges } from '@carillon/sockets'
import type { RefusalOptions } from '../refusals/kernel-refusal.ts'
import { KernelReconciler } from './kernel-reconciler.ts'

/** The kernel truncates /proc/PID/comm to this many bytes. */
const maxName = 15

function nameOf(pid: number): string | undefined {
  try {
    const name = readFileSync(`/proc/${pid}/comm`, 'utf8').trim()
    if (name.length < maxName) return name
    const [path = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
    const whole = basename(path)
    return whole.startsWith(name) ? whole : name
  } catch {
    return undefined
  }
}

/** Creates a reconciler for this host's kernel. */
export const openKernelReconciler = (
  options: { readonly log?: Logger; readonly metrics?: Metrics } & RefusalOptions = {},
): KernelReconciler =>
  new KernelReconciler({ ...options, clock: systemClock, watch: watchKernelChanges, nameOf })
