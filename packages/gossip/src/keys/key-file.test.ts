import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock, RecordingLogger, settle } from '@carillon/runtime/testing'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { KeyFile, type KeyFileOptions } from './key-file.ts'
import { deriveMetalLBKey, parseKeys } from './key-text.ts'
import { Keyring } from './keyring.ts'

const key = (fill: number): Buffer => Buffer.alloc(32, fill)
const [one, two, three] = [key(1), key(2), key(3)]
const lines = (...keys: readonly Buffer[]): Buffer =>
  Buffer.from(keys.map(each => `${each.toString('base64')}\n`).join(''))

async function lab(content: Buffer, options: Partial<KeyFileOptions> = {}) {
  const clock = new FakeClock()
  const log = new RecordingLogger()
  const keyring = new Keyring()
  const disk: { content: Buffer | undefined } = { content }
  const read = async (): Promise<Uint8Array> => {
    if (!disk.content) throw new Error('ENOENT')
    return disk.content
  }
  const file = await KeyFile.open({ path: '/etc/gossip.key', keyring, clock, log, read, ...options })
  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 1000) {
      clock.advance(Math.min(1000, left))
      await settle()
    }
  }
  const keys = (): number[] => keyring.keys.map(each => each[0] as number)
  return { clock, log, keyring, disk, file, pass, keys }
}

describe('a key file', () => {
  it('holds one key, raw or base64, or several, the primary first', () => {
    expect(parseKeys(one)).toEqual([new Uint8Array(one)])
    expect(parseKeys(lines(one))).toEqual([new Uint8Array(one)])
    expect(parseKeys(Buffer.concat([lines(two), Buffer.from('\r\n'), lines(one)]))).toEqual([
      new Uint8Array(two),
      new Uint8Array(one),
    ])
  })

  it('is rejected for an invalid line, without showing the line', () => {
    const content = Buffer.concat([lines(one), Buffer.from('topsecret\n')])
    expect(() => parseKeys(content)).toThrow(/line 2.*9 bytes/)
    expect(() => parseKeys(content)).not.toThrow(/topsecret/)
    expect(() => parseKeys(Buffer.alloc(0))).toThrow(expect.objectContaining({ code: 'BAD_KEY' }))
  })

  it('with arbitrary bytes yields keys or BAD_KEY', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 120 }), content => {
        try {
          for (const each of parseKeys(content)) expect([16, 24, 32]).toContain(each.length)
        } catch (error) {
          expect(error).toMatchObject({ code: 'BAD_KEY' })
        }
      }),
    )
  })

  it('that is unreadable at startup causes an error with its path', async () => {
    const keyring = new Keyring()
    await expect(KeyFile.open({ path: '/nowhere/gossip.key', keyring })).rejects.toMatchObject({
      code: 'KEY_FILE_UNREADABLE',
      message: expect.stringContaining('/nowhere/gossip.key'),
    })
  })

  it("in MetalLB's format yields the derived key, or with insecure a warning and no key if empty", async () => {
    const secret = Buffer.from('A'.repeat(22))
    const { keyring } = await lab(secret, { format: 'metallb' })
    expect(keyring.keys).toEqual([deriveMetalLBKey(secret)])
    const empty = await lab(Buffer.alloc(0), { format: 'metallb', insecure: true })
    expect(empty.keyring.keys).toEqual([])
    expect(empty.log.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
  })
})

describe.each(['keys', 'metallb'] as const)('public text, in the format %s,', format => {
  const texts = ['', '1111\n', '# put the key here, in base64!!\n', '{{ topsecret_key_of_cluster_1 }}']

  it.each(texts)('is refused at the start: %j', async text => {
    await expect(lab(Buffer.from(text), { format })).rejects.toMatchObject({
      code: 'BAD_KEY',
      message: expect.stringMatching(/\/etc\/gossip.key.*openssl rand -base64 32/),
    })
  })

  it.each(texts)(
    'changes no key of a running node, which warns until the file is corrected: %j',
    async text => {
      const { disk, file, keyring, log, pass } = await lab(lines(one), { format })
      const { keys } = keyring
      disk.content = Buffer.from(text)
      await pass(800_000)
      expect(keyring.keys).toEqual(keys)
      expect(file.warning).toMatch(/keeps its gossip keys.*\/etc\/gossip.key/)
      expect(file.warning).not.toContain('topsecret')
      expect(log.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
      disk.content = lines(one)
      await pass(2000)
      expect(file.warning).toBeUndefined()
    },
  )

  it.each(['# This file is managed by the deployment tool\n', `${'#'.repeat(32)}\n`, '\n'.repeat(30)])(
    'gives no key above a key: %j',
    async text => {
      const clean = await lab(lines(one), { format })
      const { keyring, file } = await lab(Buffer.from(`${text}${lines(one)}`), { format })
      expect(keyring.keys).toEqual(clean.keyring.keys)
      expect(file.warning).toBeUndefined()
    },
  )
})

describe('weak keys, with insecure', () => {
  it.each([
    ['1111\n', 'shorter than 16 characters'],
    ['# put the key here\n', 'has only comments'],
  ])('%j causes one warning, and gossip stays encrypted', async (text, warning) => {
    const { log, keyring, pass } = await lab(Buffer.from(text), { format: 'metallb', insecure: true })
    await pass(700_000)
    expect(keyring.keys).toEqual([deriveMetalLBKey(Buffer.from(text))])
    expect(log.lines).toMatchObject([{ level: 'warn', message: expect.stringContaining(warning) }])
  })

  it('warns about an accidental key for as long as the file has it, and derives the same key', async () => {
    const { disk, file, keyring, log, pass } = await lab(lines(one), { format: 'metallb', insecure: true })
    disk.content = Buffer.from('# key\n{{ topsecret_gossip_key_of_this_cluster }}\n')
    await pass(10_000)
    expect(file.warning).toMatch(/^line 2 of \/etc\/gossip.key looks like a template placeholder/)
    expect(log.lines.filter(({ level }) => level === 'warn')).toMatchObject([{ message: file.warning }])
    expect(JSON.stringify(log.lines)).not.toContain('topsecret')
    expect(keyring.keys).toContainEqual(deriveMetalLBKey(disk.content.subarray(6)))
    disk.content = lines(one)
    await pass(2000)
    expect(file.warning).toContain('the file is corrected')
    await pass(600_000)
    expect(file.warning).toBeUndefined()
  })

  it.each(['keys', 'metallb'] as const)('in the format %s, a warning ends with its cause', async format => {
    const { disk, file, pass } = await lab(Buffer.from(`  ${lines(one)}`), { format })
    expect(file.warning).toContain('line 1 of /etc/gossip.key starts with white space')
    disk.content = lines(one)
    await pass(2000)
    expect(file.warning).toBeUndefined()
  })

  it('keeps the keys if only a comment remains in the file', async () => {
    const { disk, keyring, pass } = await lab(lines(one), { format: 'metallb', insecure: true })
    disk.content = Buffer.from('# put the key here\n')
    await pass(700_000)
    expect(keyring.keys).toEqual([deriveMetalLBKey(lines(one))])
  })
})

describe('key rotation', () => {
  it('works in two steps: add the new key as the second line, then keep only the new key', async () => {
    const { disk, pass, keys } = await lab(lines(one))
    disk.content = lines(one, two)
    await pass(2000)
    expect(keys()).toEqual([1, 2])
    await pass(300_000)
    expect(keys()).toEqual([1, 2])
    disk.content = lines(two)
    await pass(2000)
    expect(keys()).toEqual([2, 1])
    await pass(599_000)
    expect(keys()).toEqual([2, 1])
    await pass(2000)
    expect(keys()).toEqual([2])
  })

  it('works in one step: the new key decrypts immediately, encrypts after settleMs, and the old key is removed last', async () => {
    const { disk, pass, keys } = await lab(lines(one))
    disk.content = lines(two)
    await pass(2000)
    expect(keys()).toEqual([1, 2])
    await pass(118_000)
    expect(keys()).toEqual([1, 2])
    await pass(2000)
    expect(keys()).toEqual([2, 1])
    await pass(602_000)
    expect(keys()).toEqual([2])
  })

  it('can be rolled back', async () => {
    const { disk, pass, keys } = await lab(lines(one))
    disk.content = lines(two)
    await pass(10_000)
    disk.content = lines(one)
    await pass(700_000)
    expect(keys()).toEqual([1])
  })

  it('leaves keys alone that were added by other means', async () => {
    const { disk, pass, keys, keyring } = await lab(lines(one), { settleMs: 0, keepMs: 0 })
    keyring.add(three)
    disk.content = lines(two)
    await pass(4000)
    expect(keys()).toEqual([2, 3])
  })

  it.each([
    ['is gone', undefined],
    ['is empty', Buffer.alloc(0)],
    ['is half written', Buffer.from('AQEB')],
  ])('keeps the keys and logs once if the file %s', async (_what, content) => {
    const { disk, pass, keys, log } = await lab(lines(one))
    disk.content = content
    await pass(60_000)
    expect(keys()).toEqual([1])
    expect(log.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
    disk.content = lines(one, two)
    await pass(4000)
    expect(keys()).toEqual([1, 2])
  })

  it('stops when the KeyFile is closed', async () => {
    const { disk, pass, keys, file, clock } = await lab(lines(one))
    await file[Symbol.asyncDispose]()
    disk.content = lines(one, two)
    await pass(10_000)
    expect(keys()).toEqual([1])
    expect(clock.pending).toBe(0)
  })
})

it('a Secret that is mounted as a symlink is followed to its new version', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'carillon-key-'))
  try {
    for (const [version, content] of [
      ['v1', lines(one)],
      ['v2', lines(one, two)],
    ] as const) {
      await mkdir(join(folder, version))
      await writeFile(join(folder, version, 'key'), content)
    }
    await symlink('v1', join(folder, 'data'))
    await symlink(join('data', 'key'), join(folder, 'key'))
    const keyring = new Keyring()
    await using file = await KeyFile.open({ path: join(folder, 'key'), keyring })
    expect(keyring.keys).toHaveLength(1)
    await rm(join(folder, 'data'))
    await symlink('v2', join(folder, 'data'))
    await file.refresh()
    expect(keyring.keys).toHaveLength(2)
  } finally {
    await rm(folder, { recursive: true })
  }
})
