import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock, settle } from '@carillon/runtime/testing'
import { afterAll, expect, it } from 'vitest'
import { KeyFile } from './key-file.ts'
import { deriveMetalLBKey, parseSecrets } from './key-text.ts'
import { Keyring } from './keyring.ts'

const guide = readFileSync(new URL('../../../../docs/operations/security.md', import.meta.url), 'utf8')
const commands = [...guide.matchAll(/```sh\n([\s\S]*?)```/g)].map(([, text = '']) => text)
const folder = mkdtempSync(join(tmpdir(), 'carillon-keys-'))

afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('the commands of the guide rotate a key without interrupting communication', async () => {
  const [create = '', add = '', remove = ''] = commands
  const clock = new FakeClock()
  const hosts = ['a', 'b', 'c'].map(name => ({ path: join(folder, name), keyring: new Keyring() }))
  const run = (line: string): void => void execFileSync('sh', ['-ec', line], { cwd: folder })
  const understood = (): boolean =>
    hosts.every(({ keyring: { primary } }) =>
      hosts.every(({ keyring }) => keyring.keys.some(key => primary && Buffer.compare(key, primary) === 0)),
    )
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1000)
      await settle()
      expect(understood()).toBe(true)
    }
  }
  /** The hosts get the file five minutes apart, longer than a new key needs to settle. */
  const copy = async (): Promise<void> => {
    for (const { path } of hosts) {
      cpSync(join(folder, 'gossip.key'), path)
      await pass(300)
    }
  }

  run(create)
  const files = await Promise.all(
    hosts.map(({ path, keyring }) => {
      cpSync(join(folder, 'gossip.key'), path)
      const read = async (): Promise<Uint8Array> => readFileSync(path)
      return KeyFile.open({ path, keyring, clock, format: 'metallb', read })
    }),
  )
  const before = hosts.map(({ keyring }) => Buffer.from(keyring.primary ?? []).toString())
  run(add)
  await copy()
  run(remove)
  await copy()
  await pass(700)
  const after = new Set(hosts.map(({ keyring }) => Buffer.from(keyring.primary ?? []).toString()))
  expect([...after]).toEqual([readFileSync(join(folder, 'gossip.key'), 'utf8').slice(0, 32)])
  expect(after.has(before[0] ?? '')).toBe(false)
  expect(hosts.map(({ keyring }) => keyring.keys.length)).toEqual([1, 1, 1])
  for (const file of files) await file[Symbol.asyncDispose]()
})

it('the primary key of a secrets file is the key that MetalLB derives from the whole file', () => {
  const long = 'x'.repeat(40)
  for (const text of [
    'short',
    `short\n${long}`,
    long,
    `${long}\n`,
    `${long}\n${'y'.repeat(40)}\n`,
    `\n${long}`,
  ]) {
    const content = Buffer.from(text)
    expect(parseSecrets(content)[0]).toEqual(deriveMetalLBKey(content))
  }
  expect(parseSecrets(Buffer.from(`${long}\n${'y'.repeat(40)}\n`))).toHaveLength(2)
  expect(parseSecrets(Buffer.from(`short\n${long}`))).toHaveLength(1)
  expect(parseSecrets(Buffer.alloc(0))).toEqual([])
})
