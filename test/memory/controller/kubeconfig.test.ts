import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { FakeClock } from '@carillon/core/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { kubeconfig } from '../../../packages/kubernetes/src/client/kubeconfig/kubeconfig.ts'
import { certificates } from '../../../packages/kubernetes/src/test-support/certificates.ts'
import { Kubectl } from '../../support/api-server/kubectl.ts'
import { missing } from '../../support/missing.ts'

const yaml = `apiVersion: v1
kind: Config
clusters:
- name: c
  cluster: { server: 'https://127.0.0.1:1', tls-server-name: api, certificate-authority: ca.crt }
users:
- name: u
  user:
    token: one
    client-certificate: client.crt
    client-key: client.key
contexts:
- name: x
  context:
    cluster: c
    user: u
    namespace: mine
current-context: x
`
const json = JSON.stringify(
  {
    clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:2', 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'v', user: { username: 'a', password: 'b' } }],
    contexts: [{ name: 'y', context: { cluster: 'c', user: 'v' } }],
    'current-context': 'y',
  },
  null,
  '\t',
)
const withToken = (lines: string): string => yaml.replace('token: one', lines)
const utf16 = (text: string, swap = false): Buffer => {
  const bytes = Buffer.from(`\ufeff${text}`, 'utf16le')
  return swap ? bytes.swap16() : bytes
}

/** File contents by name, in `KUBECONFIG` order. */
type Files = Readonly<Record<string, string | Buffer>>

const accepted: Readonly<Record<string, Files>> = {
  plain: { config: yaml },
  'a byte order mark': { config: `\ufeff${yaml}` },
  'line ends of Windows': { config: yaml.replaceAll('\n', '\r\n') },
  'line ends of old Macs': { config: yaml.replaceAll('\n', '\r') },
  'UTF-16 of PowerShell': { config: utf16(yaml) },
  'UTF-16, the other way round': { config: utf16(yaml, true) },
  'JSON with tabs': { config: json },
  'JSON in UTF-16': { config: utf16(json) },
  'a tab before a comment': { config: withToken('token: one\t# mine') },
  'a field twice': { config: withToken('token: zero\n    token: one') },
  'an unknown field': { config: withToken('token: one\n    later: [1]') },
  'a merged anchor': { config: `shared: &shared { token: one }\n${withToken('<<: *shared')}` },
  'a second document': { config: `---\n${yaml}---\nmore: 1\n` },
  'a date for a token': { config: withToken('token: 2026-01-01') },
  'a flag in YAML 1.1': {
    config: yaml.replace('certificate-authority: ca.crt', 'insecure-skip-tls-verify: yes'),
  },
  'no kind, and parts that are null': {
    config: yaml.replace('apiVersion: v1\nkind: Config', 'preferences: null\nextensions: null'),
  },
  'half-filled entries': { config: yaml.replace('clusters:', 'clusters:\n- name: d\n- null') },
  'an empty file first': { empty: '', config: yaml },
  'a file of comments first': { empty: '# nothing yet\n', config: yaml },
  'two files with the same names': { other: json, config: yaml },
  'two files the other way round': { config: yaml, other: json },
  'a context in a file of its own': { own: 'current-context: x', config: json, 'sub/config': yaml },
  impersonation: {
    config: withToken('token: one\n    as: me\n    as-groups: [a, b]\n    as-user-extra: { scopes: [w] }'),
  },
}

const refused: Readonly<Record<string, Files>> = {
  'a number for a token': { config: withToken('token: 12') },
  'a tab for indentation': { config: yaml.replace('    token', '\ttoken') },
  'Latin-1': { config: Buffer.from(`# J\xfcrgen\n${yaml}`, 'latin1') },
  'UTF-16 without a mark': { config: Buffer.from(yaml, 'utf16le') },
  'a list': { config: '- a' },
  'no context': { config: yaml.replace('current-context: x', '') },
  'a context that is not there': { config: yaml.replace('current-context: x', 'current-context: z') },
  nothing: { config: '' },
}

const why = missing('kubectl')

describe.skipIf(why !== undefined)('connect() reads kubeconfigs as kubectl does', () => {
  let folder: string
  let kubectl: Kubectl
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'kubeconfigs-'))
    kubectl = new Kubectl('', 'default')
  })
  afterAll(() => {
    kubectl[Symbol.dispose]()
    rmSync(folder, { recursive: true })
  })

  /** Writes the files and certificates to a new directory and returns the value for `KUBECONFIG`. */
  const write = (name: string, files: Files): string => {
    const own = join(folder, name.replaceAll(' ', '-'))
    const paths = Object.entries(files).map(([file, content]) => {
      const path = join(own, file)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, content)
      writeFileSync(join(dirname(path), 'ca.crt'), certificates.caOne)
      writeFileSync(join(dirname(path), 'client.crt'), certificates.client)
      writeFileSync(join(dirname(path), 'client.key'), certificates.clientKey)
      return path
    })
    return paths.join(':')
  }
  const flatten = (KUBECONFIG: string) =>
    kubectl.run(['config', 'view', '--minify', '--flatten', '--raw', '-o', 'json'], '', { KUBECONFIG })
  const read = async (path: string) => {
    const { server, namespace, access } = await kubeconfig({ clock: new FakeClock(), path, env: {} })
    return { server, namespace, ...(await access()) }
  }

  it.each(Object.entries(accepted))('both accept %s', async (name, files) => {
    const path = write(name, files)
    const { out, err } = await flatten(path)
    expect(err).toBe('')
    const [{ cluster }] = JSON.parse(out).clusters
    const flat = join(folder, 'flat')
    writeFileSync(flat, out)
    const found = await read(path)
    expect(found).toEqual(await read(flat))
    expect(found.server).toBe(cluster.server)
    expect(found.headers.authorization).toMatch(/^(Bearer (one|2026-01-01)|Basic .+)$/)
  })

  it.each(Object.entries(refused))('both reject %s', async (name, files) => {
    const path = write(name, files)
    expect((await flatten(path)).code).toBe(1)
    await expect(read(path)).rejects.toMatchObject({ code: 'BAD_KUBECONFIG' })
  })
})
