import { setTimeout as pause } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'
import { setAlignedInterval } from '@carillon/runtime/unstable'
import { trimMemory } from '@carillon/sockets/unstable'

const intervalMs = 10_000
/** Heap growth that justifies a garbage collection, in bytes. Only thousands of objects cause that much. */
const growthBytes = 24 * 2 ** 20
/** Time for V8's background threads to free the off-heap memory of the garbage. */
const sweepMs = 1000

/** The memory of a process. */
export interface Memory {
  readonly heapBytes: () => number
  /** Returns unused memory to the kernel. */
  readonly release: () => Promise<void>
}

const ownMemory: Memory = {
  heapBytes: () => getHeapStatistics().total_physical_size,
  async release() {
    // The inspector is the only way to request a collection without a V8 flag. This session opens no port.
    // The bundled program cannot use `import()` for it.
    const { Session } = process.getBuiltinModule('node:inspector/promises')
    const session = new Session()
    session.connect()
    await session.post('HeapProfiler.collectGarbage')
    session.disconnect()
    await pause(sweepMs, undefined, { ref: false })
    trimMemory()
  },
}

/**
 * Returns a periodic check that releases memory if the heap has grown by `growthBytes` since the last release. The work may still
 * be running then, so the next check releases the rest.
 */
export function releaseAfterGrowth({ heapBytes, release }: Memory): () => Promise<void> {
  let baseline = heapBytes()
  let hadGrown = false
  return async () => {
    baseline = Math.min(baseline, heapBytes())
    const hasGrown = heapBytes() >= baseline + growthBytes
    const isDue = hasGrown || hadGrown
    hadGrown = hasGrown
    if (!isDue) return

    // A Node without the inspector keeps the memory until V8 collects on its own.
    await release().catch(() => {})
    baseline = heapBytes()
  }
}

/** Returns unused memory to the kernel after heavy work, such as reading 10,000 Services. V8 and glibc would keep their peak usage. */
export function releaseMemoryAfterWork(): void {
  setAlignedInterval(intervalMs, releaseAfterGrowth(ownMemory))
}
