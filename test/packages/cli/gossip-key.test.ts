import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { carillon } from './carillon.ts'

const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'carillon-gossip-key-'))
const children: ChildProcess[] = []

function write(name: string, content: string): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const key = write('key', `${randomBytes(32).toString('base64')}\n`)
const template = write('template', '{{ carillon_gossip_key }}\n')
const empty = write('empty', '')
const config = (lines: string): string => write('host.yaml', `peers: [127.0.0.1]\n${lines}\n`)
const optOut = (): unknown => vi.stubEnv('CARILLON_GOSSIP_INSECURE', '1')

afterEach(() => {
  vi.unstubAllEnvs()
  for (const child of children.splice(0)) child.kill('SIGKILL')
})
afterAll(() => rmSync(folder, { recursive: true }))

const refusedKeys = [
  ['', /error: keyFile: gossip needs a key.*set keyFile; .*openssl rand -base64 32/],
  [`keyFile: ${empty}`, /host.yaml:2: error: keyFile: .*empty is empty: .*openssl rand/],
  [`keyFile: ${template}`, /host.yaml:2: error: keyFile: line 1 of .* is a template placeholder/],
] as const
const blankFields = [
  ['keyFile:', /host.yaml:2: error: keyFile: has no value/],
  [
    `keyFile: ${key}\nquorum: [a, b, c]\naddresses:\n  - address: 192.0.2.1\n    lease:`,
    /host.yaml:6: error: addresses\[0\].lease: has no value/,
  ],
] as const

it.each([...refusedKeys, ...blankFields])('run and validate refuse a file with %j', async (lines, cause) => {
  const validated = await carillon('validate', config(lines))
  expect(validated).toMatchObject({ code: 1, out: expect.stringMatching(cause) })
  expect(await carillon('run', config(lines))).toEqual({ code: 1, out: '', err: validated.out })
})

describe('validate', () => {
  it.each(refusedKeys)('accepts %j with the variable, or with a key as a flag', async lines => {
    expect(await carillon('validate', config(lines), '--gossip-key-file', key)).toMatchObject({ code: 0 })
    optOut()
    expect(await carillon('validate', config(lines))).toMatchObject({ code: 0, out: 'valid' })
  })

  it.each(blankFields)('refuses %j despite the variable', async lines => {
    optOut()
    expect(await carillon('validate', config(lines))).toMatchObject({ code: 1 })
  })

  it('says that it has not checked a key file that it cannot read', async () => {
    const { code, out } = await carillon('validate', config('keyFile: /nowhere/gossip.key'))
    expect([code, out]).toEqual([0, expect.stringMatching(/warning: keyFile: the key has not been checked/)])
  })

  it('refuses a passphrase that the voters cannot use', async () => {
    const lines = `keyFile: ${write('words', 'correct horse battery staple\n')}`
    expect(await carillon('validate', config(lines))).toMatchObject({ code: 0 })
    expect(await carillon('validate', config(`${lines}\nquorum: [a, b, c]`))).toMatchObject({ code: 1 })
  })

  it('checks the flags of a host that has only manifests', async () => {
    const manifests = write('manifests.yaml', 'apiVersion: v1\nkind: Namespace\nmetadata: { name: a }\n')
    const codeOf = async (...flags: string[]) => (await carillon('validate', manifests, ...flags)).code
    expect(await codeOf()).toBe(0)
    expect(await codeOf('--gossip-join', '192.0.2.1')).toBe(1)
    expect(await codeOf('--gossip-key-file', template)).toBe(1)
    expect(await codeOf('--gossip-join', '192.0.2.1', '--gossip-key-file', key)).toBe(0)
  })
})

it.each([
  [['run', '--gossip-join', '127.0.0.1'], 'set --gossip-key-file;'],
  [['gossip'], 'set --key-file or --gossip-key-file;'],
  [['control-plane', '--address', '192.0.2.10', '--hosts', '192.0.2.1,192.0.2.2'], 'set --gossip-key-file;'],
])('%j names its flag for the key', async (words, advice) => {
  expect(await carillon(...words)).toEqual({ code: 1, out: '', err: expect.stringContaining(advice) })
})

it('prints the settings of a file without a key, because that starts no gossip', async () => {
  expect(await carillon('run', config(''), '--print-config')).toMatchObject({ code: 0 })
})

it('starts no gossip for --clean-up, which therefore accepts a blank keyFile', async () => {
  // Otherwise the command would need nft and root, and would clean up the machine that runs this test.
  const lines = `keyFile:\naccept: none\nmanifests: [${empty}]`
  expect(await carillon('run', config(lines), '--clean-up')).toMatchObject({ code: 0 })
})

describe('control-plane', () => {
  const words = ['control-plane', '--address', '192.0.2.10', '--hosts', '192.0.2.1,192.0.2.2']

  it.each([template, ''])('prints no Pod for the key file %j', async path => {
    const { code, out } = await carillon(...words, '--gossip-key-file', path)
    expect([code > 0, out]).toEqual([true, ''])
  })

  it('passes the variable on, and only if it is set', async () => {
    expect((await carillon(...words, '--gossip-key-file', key)).out).not.toContain('INSECURE')
    optOut()
    expect((await carillon(...words)).out).toMatch(/- name: CARILLON_GOSSIP_INSECURE\n\s+value: '1'/)
    expect((await carillon(...words, '--systemd')).out).toContain(
      '\nEnvironment=CARILLON_GOSSIP_INSECURE=1\n',
    )
  })
})

describe('a reload', () => {
  /** Starts a witness on loopback. The result reloads it with other lines, and returns its further output. */
  async function start(lines: string): Promise<(lines: string) => Promise<string>> {
    const common = `http: off\nbind: 127.0.0.1:${await freePort()}\n`
    const child = spawn(process.execPath, [bin, 'run', config(common + lines)])
    children.push(child)
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', chunk => {
        output += chunk
      })
    const printed = (pattern: RegExp): Promise<string> =>
      eventually(
        String(pattern),
        () => output,
        text => pattern.test(text),
        { withinMs: 60_000 },
      )
    await printed(/speaker running/)
    return next => {
      output = ''
      config(common + next)
      child.kill('SIGHUP')
      return printed(/not reloaded|configuration reloaded/)
    }
  }

  it('cannot add a key, not even with the first VIP', async () => {
    const reload = await start('')
    for (const more of ['', '\naddresses: [198.51.100.240]'])
      expect(await reload(`keyFile: ${key}${more}`)).toMatch(/all hosts need a restart.*not reloaded/s)
    expect(await reload('')).toContain('configuration reloaded')
  })

  it('applies while the key file of the running node is unusable', async () => {
    const lines = `keyFile: ${write('lost', readFileSync(key, 'utf8'))}`
    const reload = await start(lines)
    write('lost', '{{ key }}\n')
    expect(await reload(lines)).toContain('configuration reloaded')
    rmSync(join(folder, 'lost'))
    expect(await reload(lines)).toContain('configuration reloaded')
    expect(await reload(`${lines}\naddresses: [198.51.100.240]`)).toMatch(/keyFile: .*not reloaded/s)
  })

  it('with a refused key keeps the node running', async () => {
    const reload = await start(`keyFile: ${key}`)
    for (const line of ['keyFile:', `keyFile: ${template}`, 'keyFile: /nowhere/gossip.key'])
      expect(await reload(`${line}\naddresses: [198.51.100.240]`)).toMatch(/keyFile: .*not reloaded/s)
    expect(await reload(`keyFile: ${key}`)).toContain('configuration reloaded')
  })
})
