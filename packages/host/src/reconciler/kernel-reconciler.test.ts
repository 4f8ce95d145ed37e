import { FakeClock, RecordingLogger, RecordingMetrics } from '@carillon/runtime/testing'
import type { KernelChange } from '@carillon/sockets'
import { beforeEach, describe, expect, it } from 'vitest'
import { KernelReconciler } from './kernel-reconciler.ts'

describe('KernelReconciler', () => {
  let clock: FakeClock
  let log: RecordingLogger
  let metrics: RecordingMetrics
  let reconciler: KernelReconciler
  let missing: number
  let reconciles: number
  let changed: (change: KernelChange) => void
  let overflowed: (() => void) | undefined
  let watching: number

  beforeEach(() => {
    clock = new FakeClock()
    log = new RecordingLogger()
    metrics = new RecordingMetrics()
    missing = 0
    reconciles = 0
    watching = 0
    const watch = (listener: typeof changed, onOverflow?: () => void): AsyncDisposable => {
      changed = listener
      overflowed = onOverflow
      watching++
      return { [Symbol.asyncDispose]: async () => void watching-- }
    }
    const nameOf = (pid: number): string | undefined => (pid === 7 ? 'systemd-networkd' : undefined)
    reconciler = new KernelReconciler({ clock, log, metrics, watch, nameOf })
  })

  const add = (): Disposable =>
    reconciler.add({
      name: 'the rules',
      isHit: ({ kind, of }) => kind === 'rule' && of === 100,
      look: async () => {
        reconciles++
        return missing-- > 0 ? 1 : 0
      },
    })
  const remove = async (by?: KernelChange['by']): Promise<void> => {
    missing = 1
    changed({ kind: 'rule', of: 100, ...(by && { by }) })
    await clock.advanceAsync(500)
    expect(missing).toBeLessThan(1)
  }

  it('restores a resource once per burst of kernel events', async () => {
    using _ = add()
    changed({ kind: 'rule', of: 200 })
    changed({ kind: 'route', of: 100 })
    await clock.advanceAsync(500)
    expect(reconciles).toBe(0)
    missing = 1
    for (let i = 0; i < 5; i++) changed({ kind: 'rule', of: 100 })
    await clock.advanceAsync(500)
    expect([reconciles, missing]).toEqual([1, 0])
    expect(metrics.value('carillon_host_restored_total', { what: 'the rules' })).toBe(1)
  })

  it('reconciles after dropped events, at most twice a second and once after the last overflow', async () => {
    using _ = add()
    missing = 1
    overflowed?.()
    await clock.advanceAsync(50)
    expect([reconciles, missing]).toEqual([1, 0])
    for (let i = 0; i < 220; i++) {
      overflowed?.()
      await clock.advanceAsync(10)
    }
    expect(reconciles).toBe(5)
    await clock.advanceAsync(2000)
    expect(reconciles).toBe(6)
  })

  it.each(['first-id', 'first'])('restores the dependency %s first, by ID or name', async dependency => {
    const order: string[] = []
    const resource = (name: string, ms: number, after?: string): Disposable =>
      reconciler.add({
        name,
        id: `${name}-id`,
        ...(after !== undefined && { after }),
        isHit: () => true,
        look: async () => {
          await new Promise<void>(resolve => clock.after(ms, resolve))
          order.push(name)
          return 1
        },
      })
    using _second = resource('second', 1, dependency)
    using _first = resource('first', 100)
    changed({ kind: 'table', of: 'any' })
    await clock.advanceAsync(500)
    expect(order).toEqual(['first', 'second'])
  })

  it('reconciles periodically without kernel events', async () => {
    using _ = add()
    missing = 1
    await clock.advanceAsync(10_000)
    expect(reconciler.losses()).toEqual([{ what: 'the rules', times: 1, at: clock.now() }])
  })

  it('uses the resync interval of the resource', async () => {
    using _ = reconciler.add({
      name: 'the settings',
      checkMs: 900,
      isHit: () => false,
      look: async () => (missing-- > 0 ? 1 : 0),
    })
    missing = 1
    await clock.advanceAsync(900)
    expect(reconciler.losses()).toEqual([{ what: 'the settings', times: 1, at: clock.now() }])
  })

  it('names a program that keeps removing a resource, and advises a fix', async () => {
    using _ = add()
    for (let i = 0; i < 5; i++) await remove({ pid: 7 })
    await remove({ pid: 8, name: 'nft' })
    expect(reconciler.losses().map(({ by, times }) => [by, times])).toEqual([
      ['systemd-networkd', 5],
      ['nft', 1],
    ])
    expect(log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)).toEqual([
      expect.stringMatching(/^systemd-networkd keeps removing the rules: set ManageForeign/),
    ])
  })

  it('stops its timers and subscription with the last resource', async () => {
    add()[Symbol.dispose]()
    await clock.advanceAsync(60_000)
    expect([reconciles, watching]).toEqual([0, 0])
  })
})
