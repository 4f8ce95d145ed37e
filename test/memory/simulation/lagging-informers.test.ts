import { describe, expect, it, onTestFinished } from 'vitest'
import { names } from '../../support/memory/controllers.ts'
import { informerControllers } from '../../support/memory/informer-controllers.ts'

const web = { key: 'web', address: '10.9.1.1' }
const db = { key: 'db', address: '10.9.1.2' }
const oneMove = ['a released web', 'b acquired web']

/** The Pods of `web` and `db` run on a. */
async function start(options?: Parameters<typeof informerControllers>[0]) {
  const cluster = await informerControllers(options)
  onTestFinished(cluster.close)
  const { site, write, events, informer } = cluster
  for (const ip of [web, db]) {
    write('pods', ip.key, { key: ip.key, node: 'a' })
    write('ips', ip.key, ip)
  }
  await site.run(8000)
  events.length = 0

  let step = 0
  return {
    ...cluster,
    /** Moves the Pod of `web` to b, while the Pod watch of a lags. */
    movePod(): void {
      informer('a', 'pods').delayMs = Infinity
      write('pods', 'web', { key: 'web', node: 'b' })
    },
    addIp: (i: number): void => write('ips', `new-${i}`, { key: `new-${i}`, address: `10.9.2.${i}` }),
    /** Calls `edit` every 400 ms. */
    async keepEditing(ms: number, edit: (step: number) => void): Promise<void> {
      for (let elapsed = 0; elapsed < ms; elapsed += 400) {
        edit(++step)
        await site.run(400)
      }
    },
    moves: (): string[] => events.filter(event => /web|db/.test(event)).sort(),
  }
}

describe('a node whose Pod watch lags', () => {
  it.each([
    ['two informers', {}],
    ['a revision that is converted to a number', { convert: Number }],
    ['27 informers', { kinds: () => ['ips', ...'abcdefghijklmnopqrstuvwxy', 'pods'] }],
  ])('stays outdated after a status write, with %s', async (_, options) => {
    const { site, movePod, write, moves } = await start(options)
    movePod()
    await site.run(5000)
    write('ips', 'web', web)
    await site.run(15_000)
    expect(moves()).toEqual(oneMove)
  })

  it('names the informer in its fault, until the watch catches up', async () => {
    const { site, movePod, write, informer, sync, speaker, moves } = await start()
    movePod()
    write('ips', 'web', web)
    await site.run(5000)
    const message = expect.stringMatching(/its informer 2 has revision 13, and revision 15 /)
    expect(speaker('b').status().faults).toContainEqual(expect.objectContaining({ node: 'a', message }))

    informer('a', 'pods').delayMs = 0
    sync('a', 'pods')
    await site.run(2000)
    expect(speaker('b').status().faults).not.toContainEqual(expect.objectContaining({ code: 'outdated' }))
    expect(moves()).toEqual(oneMove)
  })

  it('is outdated although its other informer has listed later', async () => {
    const { site, movePod, etcd, sync, moves } = await start()
    movePod()
    etcd.revision += 100
    sync('a', 'ips')
    await site.run(15_000)
    expect(moves()).toEqual(oneMove)
  })

  it('stays outdated while the expired watch has no resource version', async () => {
    const { site, movePod, informer, write, speaker, moves } = await start()
    movePod()
    await site.run(5000)
    informer('a', 'pods').version = ''
    write('ips', 'web', web)
    await site.run(15_000)
    expect(speaker('b').status().faults).toContainEqual(expect.objectContaining({ code: 'outdated' }))
    expect(moves()).toEqual(oneMove)
  })

  describe.each([0, 50, 2500])('and whose IP watch is %i ms ahead', leadMs => {
    it.each(['status writes', 'new IPs'])('releases the VIP once during continuous %s', async edits => {
      const { movePod, informer, write, addIp, keepEditing, moves } = await start()
      const edit = edits === 'new IPs' ? addIp : () => write('ips', 'web', web)
      for (const node of ['b', 'c']) informer(node, 'ips').delayMs = leadMs
      await keepEditing(4000, edit)
      movePod()
      await keepEditing(8000, edit)
      expect(moves()).toEqual(oneMove)
      await keepEditing(15_000, edit)
      expect(moves()).toEqual(oneMove)
    })
  })

  it.each([3000, 4000])('is outdated if a new IP reaches it first, %i ms into the lag', async afterMs => {
    const { site, movePod, informer, write, addIp, moves } = await start()
    // The last change before the lag is that of a Pod, so the versions alone favour the lagging node.
    write('pods', 'db-2', { key: 'db', node: 'worker' })
    await site.run(1000)
    for (const node of ['b', 'c']) informer(node, 'ips').delayMs = 2500
    movePod()
    await site.run(afterMs)
    addIp(1)
    await site.run(15_000)
    expect(moves()).toEqual(oneMove)
  })

  it('is outdated by its highest revision if its peers follow more informers', async () => {
    const kinds = (node: string) => (node === 'a' ? ['ips', 'pods'] : ['secrets', 'ips', 'pods'])
    const { site, movePod, moves } = await start({ kinds })
    movePod()
    await site.run(15_000)
    expect(moves()).toEqual(oneMove)
  })
})

it('nodes that lag in different informers agree on one owner', async () => {
  const { site, movePod, informer, write, addIp, keepEditing, events, moves } = await start()
  for (const node of ['b', 'c']) informer(node, 'ips').delayMs = Infinity
  movePod()
  const edit = (step: number): void => {
    addIp(step)
    write('pods', 'other', { key: 'other', node: 'c' })
  }
  await keepEditing(12_000, edit)
  events.length = 0
  await keepEditing(12_000, edit)
  expect([site.holders(web.address).length, site.holders(db.address), moves()]).toEqual([1, ['a'], []])
})

it('a restore applies when the informers have listed again, and a later lag is noticed', async () => {
  const { site, etcd, write, sync, movePod, moves } = await start()
  etcd.revision = 5000
  write('pods', 'lost', { key: 'lost', node: 'c' })
  write('ips', 'lost', { key: 'lost', address: '10.9.3.1' })
  await site.run(5000)

  etcd.revision = 20
  for (const [kind, objects] of etcd.kinds) {
    objects.delete('lost')
    for (const node of names) {
      sync(node, kind)
      await site.run(2000)
    }
  }
  expect([site.holders('10.9.3.1'), moves()]).toEqual([[], []])

  movePod()
  write('ips', 'web', web)
  await site.run(5000)
  expect(moves()).toEqual(oneMove)
})

it('lists without revisions that keep changing do not leave a VIP without an owner', async () => {
  const { site, informer, write, addIp, keepEditing } = await start({ convert: () => undefined })
  informer('b', 'pods').delayMs = Infinity
  write('pods', 'web', { key: 'web', node: 'b' })
  write('pods', 'web-2', { key: 'web', node: 'c' })
  write('pods', 'db', { key: 'db', node: 'b' })
  write('pods', 'db-2', { key: 'db', node: 'c' })
  await keepEditing(8000, addIp)
  expect([site.holders(web.address), site.holders(db.address)]).toEqual([['c'], ['c']])
})

it.each([30, 700, 2900])('continuous edits move no VIP if watches are up to %i ms apart', async skewMs => {
  const { site, informer, write, addIp, keepEditing, events } = await start()
  informer('a', 'pods').delayMs = skewMs
  informer('b', 'ips').delayMs = skewMs
  informer('c', 'ips').delayMs = skewMs / 2
  await keepEditing(30_000, step => {
    addIp(step)
    // These nodes run no speaker, so both entries change and keep their owner.
    write('pods', 'web-2', { key: 'web', node: `worker-${step}` })
    write('pods', 'db-2', { key: 'db', node: `worker-${step % 2}` })
  })
  await site.run(8000)
  expect(events.filter(event => event.includes('released'))).toEqual([])
  expect(events).toHaveLength(75)
})
