import { readFileSync } from 'node:fs'

/** The memory of a process, in megabytes. */
export interface Memory {
  readonly rss: number
  /** The pages that only this process has written. The kernel can reclaim most of the others. */
  readonly private: number
}

export function memoryOf(pid: number | string): Memory {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')
  const megabytes = (field: string): number =>
    (Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(text)?.[1]) * 1024) / 1e6
  return { rss: megabytes('Rss'), private: megabytes('Private_Dirty') }
}
