import { emptySnapshot, type NodeMetadata } from '@carillon/model'
import { FakeClock, RecordingLogger } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { ad } from '../../../../model/src/test-support/plan-fixtures.ts'
import { type ElectionConfig, readElectionConfig } from '../inputs/election-config/election-config.ts'
import { ElectionConfigWriter } from '../inputs/election-config/election-config-writer.ts'
import { digestOfItems } from '../inputs/election-config/item-sum.ts'
import { ElectionConfigs } from './election-configs.ts'

const configOf = (name: string): ElectionConfig =>
  new ElectionConfigWriter().write({
    ignoreExcludeLb: false,
    config: {
      pools: [
        {
          name,
          labels: {},
          entries: [],
          ranges: [{ family: 4, first: 167_772_161n, last: 167_772_162n }],
          autoAssign: true,
          avoidBuggyIPs: true,
          l2Advertisements: [ad({ name: 'l2', interfaces: ['eth0'] })],
          bgpAdvertisements: [],
        },
      ],
    },
  })

const [ours, theirs] = [configOf('ours'), configOf('theirs')]

const publishing = (...digests: readonly string[]): ReadonlyMap<string, NodeMetadata> =>
  new Map(digests.map((knows, i) => [`other-${i}`, { knows, unable: {}, without: {} }]))

const context = { snapshot: emptySnapshot, specs: new Map(), alive: new Set(['me', 'other-0']) }

function setup() {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const asked: { readonly to: string; readonly view: string }[] = []
  const configs = new ElectionConfigs({
    node: 'me',
    clock,
    log,
    standalone: true,
    classes: {},
    send: (to, message) => asked.push({ to, view: message.view }),
    changed: () => {},
  })
  configs.setOwn(ours)
  return { clock, log, asked, views: configs }
}

describe('an election config', () => {
  it('has a content hash, and round-trips', () => {
    expect(digestOfItems(ours.items)).toBe(ours.digest)
    expect(theirs.digest).not.toBe(ours.digest)
    const { config } = readElectionConfig(ours)
    expect(config.pools).toMatchObject([
      { name: 'ours', ranges: [{ first: 167_772_161n }], l2Advertisements: [{ interfaces: ['eth0'] }] },
    ])
  })

  it('has the same hash for any order of its objects', () => {
    const [a, b] = [readElectionConfig(ours).config.pools, readElectionConfig(theirs).config.pools]
    const write = (pools: typeof a): string =>
      new ElectionConfigWriter().write({ ignoreExcludeLb: false, config: { pools } }).digest
    expect(write([...a, ...b])).toBe(write([...b, ...a]))
  })
})

describe('ElectionConfigs', () => {
  it('requests an unknown config every second until the peer responds', async () => {
    const { clock, asked, views: configs } = setup()
    expect(configs.update(publishing(theirs.digest), context).waiting).toBe(true)
    configs.update(publishing(theirs.digest), context)
    expect(asked).toEqual([{ to: 'other-0', view: theirs.digest }])
    await clock.advanceAsync(1000)
    configs.update(publishing(theirs.digest), context)
    expect(asked).toHaveLength(2)
    configs.receive({ view: theirs.digest, from: 'other-0', items: theirs.items })
    const { waiting, divergentNodes } = configs.update(publishing(theirs.digest), context)
    expect(waiting).toBe(false)
    expect([...divergentNodes]).toEqual(['other-0'])
  })

  it('sends its own config on request', () => {
    const { asked, views: configs } = setup()
    configs.receive({ view: ours.digest, from: 'other-0' })
    configs.receive({ view: theirs.digest, from: 'other-0' })
    expect(asked).toEqual([{ to: 'other-0', view: ours.digest }])
  })

  it('keeps the configs that are in use when it evicts old configs', () => {
    const { asked, views: configs } = setup()
    const all = Array.from({ length: 40 }, (_, i) => configOf(`host-${i}`))
    const learn = (known: readonly ElectionConfig[]): void => {
      configs.update(publishing(...known.map(({ digest }) => digest)), context)
      for (const { digest, items } of known) configs.receive({ view: digest, from: 'other-0', items })
    }
    learn(all)
    const before = asked.length
    expect(configs.update(publishing(...all.map(({ digest }) => digest)), context).waiting).toBe(false)
    expect(asked).toHaveLength(before)
    configs.receive({ view: ours.digest, from: 'other-0' })
    expect(asked.at(-1)).toEqual({ to: 'other-0', view: ours.digest })
  })

  it('makes a peer with a corrupt or invalid config ineligible, and logs that once', async () => {
    const { clock, log, asked, views: configs } = setup()
    configs.update(publishing(theirs.digest), context)
    configs.receive({ view: theirs.digest, from: 'other-0', items: ['{}'] })
    expect(configs.update(publishing(theirs.digest), context).waiting).toBe(true)
    const items = ['{"object":{"kind":"Surprise"}}']
    const odd: ElectionConfig = { digest: digestOfItems(items), items }
    configs.update(publishing(odd.digest), context)
    configs.receive({ view: odd.digest, from: 'other-0', items: odd.items })
    const before = asked.length
    for (let i = 0; i < 3; i++) {
      expect([...configs.update(publishing(odd.digest), context).divergentNodes]).toEqual(['other-0'])
      await clock.advanceAsync(1000)
    }
    expect(asked).toHaveLength(before)
    expect(log.lines.map(({ message }) => message)).toEqual([
      expect.stringContaining('malformed election data'),
      expect.stringContaining('cannot parse the election data'),
    ])
  })
})
