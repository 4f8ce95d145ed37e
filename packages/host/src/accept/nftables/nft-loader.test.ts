import { CarillonError } from '@carillon/runtime'
import { FakeClock, RecordingLogger, settle } from '@carillon/runtime/testing'
import type { KernelChange } from '@carillon/sockets'
import { beforeEach, describe, expect, it } from 'vitest'
import { KernelReconciler } from '../../reconciler/kernel-reconciler.ts'
import { NftLoader } from './nft-loader.ts'
import { makeRules, noRules, presenceCheck, type Rules } from './nft-table.ts'

const declaration = '{ type ipv4_addr; flags dynamic, timeout; }'
const rulesWith = (name: string, ...kept: readonly string[]): Rules =>
  makeRules([], [`  chain ${name} { }`], new Map(kept.map(one => [one, declaration])))

describe('NftLoader', () => {
  let clock: FakeClock
  let inputs: string[]
  let refusal: CarillonError | undefined
  /** Whether the next presence check finds no table. */
  let isGone: boolean
  let loader: NftLoader
  let log: RecordingLogger
  let loads: boolean[]
  let changed: (change: KernelChange) => void

  beforeEach(() => {
    clock = new FakeClock()
    inputs = []
    loads = []
    refusal = undefined
    isGone = false
    const run = async (input: string): Promise<string> => {
      inputs.push(input)
      if (isGone) {
        isGone = false
        throw new CarillonError('HOST_REFUSES', 'No such file or directory')
      }
      if (refusal) throw refusal
      return ''
    }
    log = new RecordingLogger()
    const watch = (told: typeof changed): AsyncDisposable => {
      changed = told
      return { [Symbol.asyncDispose]: async () => {} }
    }
    const keeper = new KernelReconciler({ clock, watch })
    loader = new NftLoader({ clock, log, run, keeper, gossipPort: 7946, changed: isNew => loads.push(isNew) })
  })

  const load = async (rules: Rules): Promise<string> => {
    inputs.length = 0
    void loader.replace(rules)
    await settle()
    return inputs.join('')
  }

  const failOnce = async (look: () => void): Promise<void> => {
    isGone = true
    look()
    await settle()
  }

  it('removes the table of a crashed process at start', async () => {
    expect(await load(rulesWith('a'))).toContain('delete table')
    expect(loader.state).toBe('loaded')
  })

  it('keeps affinity sets across rule changes, and deletes unused sets', async () => {
    await load(rulesWith('a', 'one', 'two'))
    const changed = await load(rulesWith('b', 'two'))
    expect(changed).not.toContain('delete table')
    expect([...changed.matchAll(/delete set inet carillon (\S+)/g)].map(([, name]) => name)).toEqual(['one'])
  })

  it('keeps the previous rules if a load fails, and retries', async () => {
    await load(rulesWith('a'))
    refusal = new CarillonError('HOST_REFUSES', 'no')
    await load(rulesWith('b'))
    await clock.advanceAsync(60_000)
    expect(loader.state).toBe(refusal)
    expect(log.lines).toHaveLength(1)
    refusal = undefined
    await clock.advanceAsync(5000)
    expect(loader.state).toBe('loaded')
  })

  it('restores the table after another program removes it', async () => {
    const rules = rulesWith('a')
    await load(rules)
    await clock.advanceAsync(10_000)
    expect(inputs.at(-1)).toBe(presenceCheck)
    await failOnce(() => clock.advance(10_000))
    expect(inputs.at(-1)).toContain(rules.text)
    await loader[Symbol.asyncDispose]()
    expect(inputs.at(-1)).toBe(noRules.text)
  })

  it('restores the table immediately on a kernel event', async () => {
    const rules = rulesWith('a')
    await load(rules)
    changed({ kind: 'table', of: 'filter' })
    await clock.advanceAsync(50)
    expect(inputs).toHaveLength(1)
    changed({ kind: 'table', of: 'carillon' })
    await failOnce(() => clock.advance(50))
    expect(inputs.at(-1)).toContain(rules.text)
    expect(loads).toEqual([true, true])
    await load(rules)
    expect(loads).toEqual([true, true, false])
  })

  it('reports no error on a host without nftables that needs no rules', async () => {
    refusal = new CarillonError('HOST_REFUSES', 'spawn nft ENOENT')
    await load(noRules)
    expect(loader.state).toBe('loaded')
    await load(rulesWith('a'))
    expect(loader.state).toBe(refusal)
  })
})
