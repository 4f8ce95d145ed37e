import { CarillonError, silentLogger } from '@carillon/runtime'
import { FakeClock, settle } from '@carillon/runtime/testing'
import type { ArpSettings, LoopbackChange } from '@carillon/runtime/unstable'
import type { KernelChange } from '@carillon/sockets'
import { beforeEach, describe, expect, it } from 'vitest'
import { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import { LoopbackBackend } from './loopback.ts'

/** A loopback interface with addresses and their metrics. */
class Lo {
  readonly addresses = new Map<string, number>([['127.0.0.1', 0]])
  settings: ArpSettings = { ignore: 0, announce: 1 }
  refusal: CarillonError | undefined
  readonly arp = {
    read: (): ArpSettings => this.settings,
    write: async (settings: ArpSettings): Promise<boolean> => {
      const isNew = settings.ignore !== this.settings.ignore || settings.announce !== this.settings.announce
      this.settings = settings
      return isNew
    },
  }

  routes = () => ({ list: async () => [], remove: async () => {} }) as never

  hasConnections = this.fence
  resetConnections = this.fence

  fence(): never {
    throw new Error('these tests hold no lease')
  }

  async list(): Promise<readonly { readonly address: string; readonly metric: number }[]> {
    return [...this.addresses].flatMap(([address, metric]) => (metric === 0 ? [] : { address, metric }))
  }

  async change(changes: readonly LoopbackChange[]): Promise<readonly (CarillonError | undefined)[]> {
    return changes.map(({ add, address, metric = 0 }) => {
      if (this.refusal) return this.refusal
      if (add === this.addresses.has(address))
        return new CarillonError(add ? 'EEXIST' : 'EADDRNOTAVAIL', address)
      if (add) this.addresses.set(address, metric)
      else this.addresses.delete(address)
      return undefined
    })
  }
}

const wanted = (...addresses: readonly string[]): ReadonlySet<string> => new Set(addresses)

describe('LoopbackBackend', () => {
  let lo: Lo
  let clock: FakeClock
  let keeper: KernelReconciler
  let changed: (change: KernelChange) => void

  const open = async (gossipPort = 7946): Promise<LoopbackBackend> => {
    const backend = new LoopbackBackend({ loopback: lo, clock, log: silentLogger, gossipPort, keeper })
    await backend.start()
    return backend
  }
  const close = async (backend: LoopbackBackend): Promise<void> => {
    const closed = backend[Symbol.asyncDispose]()
    await settle()
    await clock.advanceAsync(300)
    await closed
  }
  const there = (): readonly string[] => [...lo.addresses.keys()].filter(one => !one.startsWith('127.'))

  beforeEach(() => {
    lo = new Lo()
    clock = new FakeClock()
    const watch = (told: typeof changed): AsyncDisposable => {
      changed = told
      return { [Symbol.asyncDispose]: async () => {} }
    }
    keeper = new KernelReconciler({ clock, watch })
  })

  it('adds the desired addresses, removes them after a delay, and enables strict ARP meanwhile', async () => {
    const backend = await open()
    expect(lo.settings).toEqual({ ignore: 1, announce: 2 })
    backend.accept(wanted('10.0.0.1', 'fd00::1'))
    await settle()
    expect(there()).toEqual(['10.0.0.1', 'fd00::1'])
    backend.accept(wanted('10.0.0.1'))
    await clock.advanceAsync(299)
    expect(there()).toEqual(['10.0.0.1', 'fd00::1'])
    await clock.advanceAsync(1)
    expect(there()).toEqual(['10.0.0.1'])
    await close(backend)
    expect([...lo.addresses.keys()]).toEqual(['127.0.0.1'])
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
  })

  it('keeps an address that is desired again before its removal', async () => {
    const backend = await open()
    for (const addresses of [wanted('10.0.0.1'), wanted(), wanted('10.0.0.1')]) {
      backend.accept(addresses)
      await settle()
    }
    await clock.advanceAsync(1000)
    expect(there()).toEqual(['10.0.0.1'])
  })

  it('never removes a pre-existing address', async () => {
    lo.addresses.set('10.0.0.1', 0)
    const backend = await open()
    backend.accept(wanted('10.0.0.1'))
    await settle()
    expect(backend.stateOf('10.0.0.1')).toBe('accepted')
    backend.accept(wanted())
    await clock.advanceAsync(1000)
    await close(backend)
    expect(there()).toEqual(['10.0.0.1'])
  })

  it('adopts the addresses and original sysctls of a crashed process', async () => {
    ;(await open()).accept(wanted('10.0.0.1', '10.0.0.2'))
    await settle()
    const next = await open()
    next.accept(wanted('10.0.0.2'))
    await clock.advanceAsync(1000)
    expect(there()).toEqual(['10.0.0.2'])
    await close(next)
    expect([...lo.addresses.keys()]).toEqual(['127.0.0.1'])
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
  })

  it('leaves the addresses of another speaker alone, and keeps strict ARP until the last speaker stops', async () => {
    const first = await open()
    first.accept(wanted('10.0.0.1'))
    await settle()
    const second = await open(7950)
    second.accept(wanted('10.0.0.2'))
    await clock.advanceAsync(1000)
    expect(there()).toEqual(['10.0.0.1', '10.0.0.2'])
    await close(first)
    expect(there()).toEqual(['10.0.0.2'])
    expect(lo.settings).toEqual({ ignore: 1, announce: 2 })
    await close(second)
    expect([...lo.addresses.keys()]).toEqual(['127.0.0.1'])
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
  })

  it('stays identifiable to a second speaker after lo is flushed', async () => {
    const first = await open()
    const second = await open(7950)
    lo.addresses.clear()
    changed({ kind: 'address', of: 1 })
    await clock.advanceAsync(50)
    await close(second)
    expect(lo.settings).toEqual({ ignore: 1, announce: 2 })
    await close(first)
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
    expect(lo.addresses.size).toBe(0)
  })

  it('does not restore a sysctl that an administrator changed after a crash', async () => {
    await open()
    lo.settings = { ignore: 2, announce: 2 }
    await close(await open())
    expect(lo.settings).toEqual({ ignore: 2, announce: 1 })
  })

  it('restores addresses that another program removes', async () => {
    const backend = await open()
    backend.accept(wanted('10.0.0.1'))
    await settle()
    lo.addresses.delete('10.0.0.1')
    changed({ kind: 'address', of: 1 })
    await clock.advanceAsync(50)
    expect(there()).toEqual(['10.0.0.1'])
    expect(keeper.losses()).toMatchObject([{ what: 'the addresses on lo', times: 1 }])
    lo.settings = { ignore: 0, announce: 0 }
    await clock.advanceAsync(10_000)
    expect(lo.settings).toEqual({ ignore: 1, announce: 2 })
    await close(backend)
    expect(there()).toEqual([])
  })

  it('restores a removed pre-existing address for as long as it is desired', async () => {
    lo.addresses.set('10.0.0.1', 0)
    const backend = await open()
    const changes: string[] = []
    backend.accept(wanted('10.0.0.1'))
    await settle()
    backend.onChange = addresses => changes.push(...addresses)
    await clock.advanceAsync(10_000)
    expect(lo.addresses.get('10.0.0.1')).toBe(0)
    lo.addresses.delete('10.0.0.1')
    changed({ kind: 'address', of: 1 })
    await clock.advanceAsync(50)
    expect(there()).toEqual(['10.0.0.1'])
    expect(backend.stateOf('10.0.0.1')).toBe('accepted')
    expect(changes).toEqual([])
    backend.accept(wanted())
    await clock.advanceAsync(1000)
    expect(there()).toEqual([])
  })

  it('reports a failure and retries', async () => {
    const backend = await open()
    const states: unknown[] = []
    backend.onChange = addresses => states.push(...[...addresses].map(one => backend.stateOf(one)))
    const refusal = new CarillonError('ENOBUFS', 'no memory')
    lo.refusal = refusal
    backend.accept(wanted('10.0.0.1'))
    await settle()
    lo.refusal = undefined
    await clock.advanceAsync(5000)
    expect(states).toEqual([refusal, 'accepted'])
    expect(there()).toEqual(['10.0.0.1'])
  })

  it('restores the ARP settings when two speakers stop together', async () => {
    await Promise.all([await open(1), await open(2)].map(close))
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
  })

  it('fails to start without the required privilege', async () => {
    lo.refusal = new CarillonError('EPERM', 'CAP_NET_ADMIN is missing')
    await expect(open()).rejects.toBe(lo.refusal)
    expect(lo.settings).toEqual({ ignore: 0, announce: 1 })
  })
})
