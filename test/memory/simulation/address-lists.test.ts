import { describe, expect, it } from 'vitest'
import { controllers, names } from '../../support/memory/controllers.ts'

const on = (node: string) => ({ preferredNodes: [node] })
const web = { key: 'web', address: '10.9.1.1', ...on('a') }
const db = { key: 'db', address: '10.9.1.2', ...on('a') }

describe.each([5, 400, 3000])('lists that arrive up to %i ms apart', skewMs => {
  it.each([
    ['plain', {}, false],
    ['with revisions', {}, true],
    ['sticky', { sticky: true }, true],
  ])('%s: only the owner acquires a new key, and no node a deleted key', async (_, options, hasRevision) => {
    const { site, speaker, events, states } = await controllers([], () => options)
    const all = Array.from({ length: 12 }, (_, i) => ({
      key: `key-${i}`,
      ...(i % 3 === 2 ? { addresses: [`fd09::1:${i}`] } : { address: `10.9.1.${i}` }),
      ...(i % 2 === 1 && { healthCheck: () => new Promise<void>(done => site.clock.after(50, done)) }),
    }))
    let revision = 1
    async function deliver(lengths: readonly number[]) {
      for (const [step, length] of lengths.entries()) {
        const list = { revision: hasRevision ? ++revision : undefined }
        // An informer skips versions.
        for (const [i, name] of names.entries())
          if (step % 4 !== i)
            site.clock.after((skewMs * i) / 2, () => speaker(name).setAddresses(all.slice(0, length), list))
        await site.run(200)
      }
      await site.run(8000)
    }
    await deliver(all.map((_, i) => i + 1))
    const acquired = all.map(({ key }) => `${speaker('a').owner(key)} acquired ${key}`).sort()
    expect(events.splice(0).sort()).toEqual(acquired)
    for (const { key } of all) expect(states(key)).toEqual([`Announced ${speaker('a').owner(key)}`])
    await deliver(all.map((_, i) => all.length - 1 - i))
    expect(events.sort()).toEqual(acquired.map(event => event.replace('acquired', 'released')))
    expect(speaker('b').states).toEqual([])
  })
})

describe('a node with an older revision', () => {
  it('does not take a deleted address, even after the other nodes have failed', async () => {
    const { site, set, events, responders } = await controllers([web])
    await set([], ['a', 'b'])
    await site.run(10_000)
    site.crash('a')
    site.crash('b')
    await site.run(5000)
    expect([events, await responders(web.address)]).toEqual([['a released web'], []])
  })

  it('yields a reused address to its new key, keeps its unchanged addresses, and blocks no new address', async () => {
    const { site, set, events, states, responders, store } = await controllers([web, db])
    const preferredNodes = ['a', 'b']
    await set(
      [{ ...web, key: 'next', preferredNodes }, db, { key: 'new', address: '10.9.1.3', preferredNodes }],
      ['b', 'c'],
    )
    await site.run(4000)
    expect(events.sort()).toEqual(['a released web', 'b acquired new', 'b acquired next'])
    expect([await responders(web.address), states('db')]).toEqual([['b'], ['Announced a']])
    await set(store.entries)
    expect(states('next')).toEqual(['Announced a'])
  })

  it('announces an address again once a newer revision confirms its list', async () => {
    const { site, set, responders } = await controllers([web])
    await set([], ['b', 'c'])
    await site.run(5000)
    expect(await responders(web.address)).toEqual([])
    await set([web], ['a'])
    expect(await responders(web.address)).toEqual(['a'])
  })

  it('follows revisions that start again after a restore', async () => {
    const { set, store, states } = await controllers([])
    store.revision = 1000
    await set([web])
    store.revision = 5
    await set([db])
    expect(states('db')).toEqual(['Announced a'])
  })
})

describe('a bad entry', () => {
  it('does not take the address of an earlier key, on a restarted node either', async () => {
    const { site, set, events, states } = await controllers([web])
    await set([{ key: 'test', address: web.address, ...on('c') }, web])
    site.crash('c')
    await site.run(1000)
    await site.during(6000, site.start('c'))
    expect([states('web'), states('test'), events]).toEqual([['Announced a'], ['Invalid undefined'], []])
    await set([{ key: 'test', address: web.address, ...on('c') }])
    expect(states('test')).toEqual(['Announced c'])
  })

  it.each([{ address: '10.9.1.300' }, { address: db.address }, { nodeSelector: { 'a b': 'c' } }])(
    '%j leaves the last valid entry active, also when a node starts with a newer revision',
    async edit => {
      const { site, set, store, events, states, responders } = await controllers([web, db])
      await set([{ ...web, ...edit }, db])
      expect(states('web')).toEqual(['Invalid a'])
      site.crash('c')
      store.revision++
      await site.run(1000)
      await site.during(6000, site.start('c'))
      expect([await responders(web.address), states('db'), events]).toEqual([['a'], ['Announced a'], []])
    },
  )

  it('is not assumed when two keys swap their addresses', async () => {
    const { speaker } = await controllers([web, db])
    expect(
      speaker('a').setAddresses([
        { ...web, address: db.address },
        { ...db, address: web.address },
      ]),
    ).toEqual([])
  })
})

it('the addresses of a key have one owner, and fail over together', async () => {
  const pairs = [1, 2, 3, 4, 5, 6].map(i => ({
    key: `pair-${i}`,
    addresses: [`10.9.1.${i}`, `fd09::1:${i}`],
  }))
  const { site, speaker, responders } = await controllers(pairs)
  for (const failed of ['a', 'b']) {
    for (const { key, addresses } of pairs)
      for (const address of addresses) expect(await responders(address)).toEqual([speaker('c').owner(key)])
    site.crash(failed)
    await site.run(1000)
  }
})

it('preferredNodes are node names, even if the hostname labels differ', async () => {
  const entries = [1, 2, 3, 4, 5, 6].map(i => ({ address: `10.9.1.${i}`, ...on('b') }))
  const { site, speaker } = await controllers(entries)
  for (const node of names)
    speaker(node).setNodes(
      names.map(name => ({ name, labels: { 'kubernetes.io/hostname': `host-${name}` } })),
    )
  await site.run(1000)
  expect(speaker('b').held).toHaveLength(6)
})

it('entries with the same health check share its calls', async () => {
  let calls = 0
  const healthCheck = () => ++calls > 0
  const { site } = await controllers([1, 2, 3, 4].map(i => ({ address: `10.9.1.${i}`, healthCheck })))
  calls = 0
  await site.run(10_000)
  expect(Math.round(calls / 10)).toBe(names.length)
})
