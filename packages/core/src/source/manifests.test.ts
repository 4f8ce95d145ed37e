import type { Snapshot } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { FakeClock, settle } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import type { ManifestFiles } from './files.ts'
import { ManifestSource } from './manifests.ts'

const pool = (name: string, range: string): string => `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: ${name} }
spec: { addresses: [${range}] }
`

const service = (name: string): string => `apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`

/** A simulated disk. */
class Disk implements ManifestFiles {
  readonly files = new Map<string, string>()
  failure: Error | undefined
  /** Paths on a full disk. */
  readonly crowded = new Set<string>()
  #changed: (path?: string) => void = () => {}

  write(path: string, text: string): void {
    this.files.set(path, text)
    this.#changed(path)
  }

  remove(path: string): void {
    this.files.delete(path)
    this.#changed(path)
  }

  fail(failure: Error | undefined): void {
    this.failure = failure
    this.#changed()
  }

  async read(): Promise<{ path: string; text: string }[]> {
    if (this.failure) throw this.failure
    return [...this.files].map(([path, text]) => ({ path, text })).sort((a, b) => (a.path < b.path ? -1 : 1))
  }

  async full(path: string): Promise<boolean> {
    return this.crowded.has(path)
  }

  async watch(changed: (path?: string) => void): Promise<() => Promise<void>> {
    this.#changed = changed
    return async () => {
      this.#changed = () => {}
    }
  }
}

const settleMs = 120

interface Fixture {
  readonly disk: Disk
  readonly clock: FakeClock
  readonly source: ManifestSource
  readonly snapshots: Snapshot[]
  readonly failures: CarillonError[]
}

async function setup(files: Readonly<Record<string, string>>): Promise<Fixture> {
  const disk = new Disk()
  for (const [path, text] of Object.entries(files)) disk.files.set(path, text)
  const clock = new FakeClock()
  const source = new ManifestSource({ files: disk, clock })
  const snapshots: Snapshot[] = []
  const failures: CarillonError[] = []
  source.events.on('snapshot:changed', snapshot => snapshots.push(snapshot))
  source.events.on('source:failed', failure => failures.push(failure))
  await source.start()
  await clock.advanceAsync(1)
  snapshots.length = 0
  return { disk, clock, source, snapshots, failures }
}

const names = (snapshot: Snapshot): readonly string[] => [
  ...snapshot.pools.map(item => item.metadata.name),
  ...snapshot.services.map(item => item.metadata.name),
]

describe('ManifestSource', () => {
  it('combines all files and documents into one snapshot, and unpacks lists', async () => {
    const list = JSON.stringify({
      apiVersion: 'v1',
      kind: 'List',
      items: [
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'prod', labels: { tier: 'gold' } } },
        { apiVersion: 'v1', kind: 'ServiceList', items: [{ metadata: { name: 'c' }, spec: {} }] },
      ],
    })
    const { source } = await setup({
      'a.yaml': `${pool('p', '10.0.0.0/24')}---\n${service('a')}---\n${service('b')}`,
      'b.json': list,
    })
    expect(names(source.current())).toEqual(['p', 'a', 'b', 'c'])
    expect(source.current().namespaces[0]?.metadata.labels).toEqual({ tier: 'gold' })
    expect(source.current().problems).toEqual([])
  })

  it('supports YAML merge keys, as kubectl does', async () => {
    const { source } = await setup({
      'a.yaml':
        'apiVersion: v1\nkind: Node\nmetadata:\n  labels: &x { a: b }\n  annotations: { <<: *x, c: d }\n  name: a\n',
    })
    expect(source.current().nodes[0]?.metadata.annotations).toEqual({ a: 'b', c: 'd' })
  })

  it('rejects pathological YAML with a clear message', async () => {
    const deep = `a: ${'['.repeat(20_000)}${']'.repeat(20_000)}\n`
    const bomb = ['a: &a [1, 1, 1, 1, 1, 1, 1, 1]']
    for (const [i, name] of [...'bcdefgh'].entries())
      bomb.push(`${name}: &${name} [${Array(8).fill(`*${'abcdefg'[i]}`).join(', ')}]`)
    const { source } = await setup({ 'bomb.yaml': bomb.join('\n'), 'deep.yaml': deep })
    expect(source.current().problems.map(({ name, message }) => `${name} ${message}`)).toEqual([
      'bomb.yaml is not valid YAML: its aliases (*) expand to too many values: write the values out',
      'deep.yaml is not valid YAML: it nests deeper than 200 levels',
    ])
  })

  it('accepts documents larger than the Kubernetes object size limit', async () => {
    const items = Array.from(
      { length: 20_000 },
      (_, i) => `- metadata:\n    name: n${i}\n    labels: { x: ${'y'.repeat(50)} }`,
    )
    const list = `note: &note a\napiVersion: v1\nkind: NodeList\nitems:\n${items.join('\n')}\n`
    const { source } = await setup({ 'nodes.yaml': list })
    expect(source.current().nodes).toHaveLength(20_000)
    expect(source.current().problems).toEqual([])
  })

  it('rejects a file with too many documents before parsing it', async () => {
    const { source } = await setup({ 'many.yaml': '---\n'.repeat(200_002), 'web.yaml': service('web') })
    expect(source.current().services).toHaveLength(1)
    expect(source.current().problems.map(({ name, message }) => `${name} ${message}`)).toEqual([
      'many.yaml has more than 200000 documents: split it into several files',
    ])
  })

  it('lists at most 100 problems per object', async () => {
    const ports = Array.from({ length: 200_000 }, () => 'a')
    const metadata = { name: 's', namespace: 'd' }
    const text = JSON.stringify({ apiVersion: 'v1', kind: 'Service', metadata, spec: { ports } })
    const { source } = await setup({ 'service.json': text })
    const { problems } = source.current()
    expect(problems).toHaveLength(101)
    expect(problems.at(-1)?.message).toBe(
      'and 199900 more problems with this object: correct those above first',
    )
  })

  it('publishes an edit after the settle time, and keeps the identity of unchanged objects', async () => {
    const { disk, clock, source, snapshots } = await setup({
      'a.yaml': `${pool('p', '10.0.0.0/24')}---\n${service('a')}`,
    })
    const before = source.current()
    disk.write('a.yaml', `${pool('p', '10.0.0.0/24')}---\n${service('a')}---\n${service('b')}`)
    await clock.advanceAsync(settleMs - 1)
    expect(snapshots).toHaveLength(0)
    await clock.advanceAsync(1)
    expect(names(source.current())).toEqual(['p', 'a', 'b'])
    expect(source.current().pools).toBe(before.pools)
    expect(source.current().services[0]).toBe(before.services[0])
  })

  it('reads files written in quick succession together', async () => {
    const { disk, clock, source, snapshots } = await setup({
      'a.yaml': service('moves'),
      'b.yaml': service('b'),
    })
    disk.write('a.yaml', service('a'))
    await clock.advanceAsync(30)
    disk.write('b.yaml', `${service('b')}---\n${service('moves')}`)
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'b', 'moves'])
    expect(snapshots).toHaveLength(1)
  })

  it('reads settled files while another file changes constantly, and keeps that file at its old version', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': service('a'), 'busy.yaml': service('busy') })
    disk.write('a.yaml', `${service('a')}---\n${service('late')}`)
    const texts = [service('half'), `${service('half')}---\n${service('whole')}`]
    for (let i = 0; i < 130; i++) {
      disk.write('busy.yaml', texts[i % 2] ?? '')
      await clock.advanceAsync(10)
      if (i < 119) expect(names(source.current())).toEqual(['a', 'busy'])
    }
    expect(names(source.current())).toEqual(['a', 'late', 'busy'])
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'late', 'half', 'whole'])
  })

  it('does not treat a file as deleted while it is being replaced', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': service('a'), 'busy.yaml': service('busy') })
    for (let i = 0; i < 130; i++) {
      if (i % 2) disk.write('busy.yaml', service('busy'))
      else disk.remove('busy.yaml')
      await clock.advanceAsync(10)
      expect(names(source.current())).toEqual(['a', 'busy'])
    }
    disk.remove('busy.yaml')
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a'])
  })

  it('keeps the last valid state of a broken file, and reports the line', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': service('a') })
    disk.write('a.yaml', `${service('a')}---\n${service('b')}  oops: [\n`)
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a'])
    expect(source.current().problems).toMatchObject([
      { severity: 'error', kind: 'Manifest', code: 'syntax', place: { file: 'a.yaml', line: 10 } },
    ])
    disk.write('a.yaml', `${service('a')}---\n${service('b')}`)
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'b'])
    expect(source.current().problems).toEqual([])
  })

  it('keeps the last valid version of an invalid object, and updates all other objects', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': pool('p', '10.0.0.0/24') })
    disk.write(
      'a.yaml',
      'apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: { name: p }\nspec: { addresses: 7 }\n',
    )
    disk.write('b.yaml', service('b'))
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['p', 'b'])
    expect(source.current().pools[0]?.spec.addresses).toEqual(['10.0.0.0/24'])
    expect(source.current().problems).toMatchObject([
      { kind: 'IPAddressPool', name: 'p', field: 'spec.addresses' },
    ])
    disk.remove('a.yaml')
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['b'])
  })

  it('uses the readable parts of a file that is broken from the start', async () => {
    const odd =
      'apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: { name: odd }\nspec: { addresses: 7 }\n'
    const { source } = await setup({
      'a.yaml': `${service('a')}---\n${odd}`,
      'b.yaml': `${service('b')}---\nx: [\n`,
    })
    expect(names(source.current())).toEqual(['a', 'b'])
    expect(source.current().problems).toHaveLength(2)
  })

  it('keeps the previous version of a duplicated object, or else the first', async () => {
    const { disk, clock, source } = await setup({ 'b.yaml': pool('p', '10.0.0.0/24') })
    disk.write('a.yaml', pool('p', '10.0.1.0/24'))
    await clock.advanceAsync(settleMs)
    expect(source.current().pools.map(({ spec }) => spec.addresses)).toEqual([['10.0.0.0/24']])
    const problems = [{ kind: 'IPAddressPool', name: 'p', field: 'metadata.name' }]
    expect(source.current().problems).toMatchObject(problems)
    const fresh = (await setup(Object.fromEntries(disk.files))).source.current()
    expect(fresh.pools.map(({ spec }) => spec.addresses)).toEqual([['10.0.1.0/24']])
    expect(fresh.problems).toMatchObject(problems)
  })

  it('keeps an object that moved from a broken file to another file', async () => {
    const { disk, clock, source } = await setup({
      'a.yaml': `${service('a')}---\n${pool('p', '10.0.0.0/24')}`,
    })
    disk.write('a.yaml', 'x: [\n')
    disk.write('b.yaml', pool('p', '10.0.1.0/24'))
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['p', 'a'])
    expect(source.current().pools[0]?.spec.addresses).toEqual(['10.0.1.0/24'])
    expect(source.current().problems).toMatchObject([{ kind: 'Manifest', name: 'a.yaml' }])
  })

  it('accepts a file without a final newline only after two seconds without a change', async () => {
    const whole = `${service('a')}---\n${service('b')}`
    const { disk, clock, source } = await setup({ 'a.yaml': whole })
    disk.write('a.yaml', service('a').trimEnd())
    await clock.advanceAsync(1900)
    expect(names(source.current())).toEqual(['a', 'b'])
    disk.write('a.yaml', whole.replaceAll('name: b', 'name: c'))
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'c'])
    disk.write('a.yaml', service('a').trimEnd())
    await clock.advanceAsync(settleMs + 2000)
    expect(names(source.current())).toEqual(['a'])
  })

  it('waits at most 20 seconds for a constantly changing file without a final newline', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': pool('a', '10.0.1.0/24'), 'b.json': '{}' })
    disk.write('a.yaml', pool('a', '10.0.2.0/24'))
    const range = (): string | undefined => source.current().pools[0]?.spec.addresses[0]
    const write = async (from: number, to: number): Promise<void> => {
      for (let ms = from; ms < to; ms += 1500) {
        disk.write('b.json', `{ "written": ${ms} }`)
        await clock.advanceAsync(1500)
      }
    }
    await write(0, 18_000)
    expect(range()).toBe('10.0.1.0/24')
    await write(18_000, 22_500)
    expect(range()).toBe('10.0.2.0/24')
  })

  it('defers changes on a full disk until there is space, and reports that once', async () => {
    const whole = `${service('a')}---\n${service('b')}`
    const { disk, clock, source, failures } = await setup({ 'a.yaml': whole })
    disk.crowded.add('a.yaml')
    disk.write('a.yaml', service('a'))
    await clock.advanceAsync(60_000)
    expect(names(source.current())).toEqual(['a', 'b'])
    expect(failures).toMatchObject([
      { code: 'SOURCE_UNREADABLE', message: expect.stringContaining('not loading the change to a.yaml') },
    ])
    disk.crowded.clear()
    await clock.advanceAsync(2000)
    expect(names(source.current())).toEqual(['a'])
    disk.crowded.add('a.yaml')
    disk.write('a.yaml', whole.slice(0, -20))
    await clock.advanceAsync(5000)
    disk.crowded.clear()
    disk.write('a.yaml', whole)
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'b'])
    expect(failures).toHaveLength(2)
  })

  it('removes the objects of a deleted file, but keeps all objects if the folder disappears', async () => {
    const { disk, clock, source, failures } = await setup({ 'a.yaml': service('a'), 'b.yaml': service('b') })
    disk.remove('b.yaml')
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a'])
    disk.fail(new CarillonError('SOURCE_UNREADABLE', 'cannot read /x: there is no such file or folder'))
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a'])
    expect(failures.map(failure => failure.code)).toEqual(['SOURCE_UNREADABLE'])
    disk.fail(undefined)
    disk.write('b.yaml', service('b'))
    await clock.advanceAsync(settleMs)
    expect(names(source.current())).toEqual(['a', 'b'])
  })

  it('rereads periodically in case a watch event was lost', async () => {
    const { disk, clock, source } = await setup({ 'a.yaml': service('a') })
    disk.files.set('a.yaml', service('z'))
    await clock.advanceAsync(30_000)
    expect(names(source.current())).toEqual(['z'])
  })

  it('reports a duplicated object', async () => {
    const { source } = await setup({ 'a.yaml': service('a'), 'b.yaml': service('a') })
    expect(source.current().problems).toMatchObject([
      { severity: 'error', kind: 'Service', namespace: 'default', name: 'a', field: 'metadata.name' },
    ])
  })

  it('fails to start if the manifests cannot be read', async () => {
    const disk = new Disk()
    disk.failure = new CarillonError('SOURCE_UNREADABLE', 'cannot read /x')
    const source = new ManifestSource({ files: disk, clock: new FakeClock() })
    await expect(source.start()).rejects.toMatchObject({ code: 'SOURCE_UNREADABLE' })
  })

  it('stops reading when it is closed', async () => {
    const { disk, clock, source, snapshots } = await setup({ 'a.yaml': service('a') })
    await source[Symbol.asyncDispose]()
    disk.write('a.yaml', service('b'))
    await clock.advanceAsync(60_000)
    await settle()
    expect(snapshots).toHaveLength(0)
    expect(clock.pending).toBe(0)
  })
})
