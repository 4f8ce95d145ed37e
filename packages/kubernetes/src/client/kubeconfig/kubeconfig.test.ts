import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { FakeClock } from '@carillon/runtime/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { certificates } from '../../test-support/certificates.ts'
import { base64, KubeconfigFolder } from '../../test-support/kubeconfig-folder.ts'
import { connect } from '../connect.ts'
import type { Access, Credentials } from '../credentials.ts'
import { kubeconfig } from './kubeconfig.ts'

const { caOne, caTwo, client, clientKey } = certificates

let folder: KubeconfigFolder
beforeEach(() => {
  folder = new KubeconfigFolder()
})
afterEach(() => folder[Symbol.dispose]())

const load = (path: string, context?: string, clock = new FakeClock()): Promise<Credentials> =>
  kubeconfig({ clock, path, env: {}, ...(context === undefined ? {} : { context }) })
const accessOf = async (path: string): Promise<Access> => (await load(path)).access()
const serverOf = async (path: string): Promise<string> => (await load(path)).server
const refusal = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'accepted',
    (error: Error) => error.message,
  )

describe('kubeconfig files', () => {
  it('are merged by whole entries, and the first file that defines a name wins', async () => {
    const first = folder.write(
      'first',
      `clusters: [{ name: c, cluster: { server: 'https://first' } }]
contexts: [{ name: y, context: { cluster: c, user: u } }]`,
    )
    const second = folder.config({
      server: 'https://second',
      cluster: { 'tls-server-name': 'two' },
      user: { token: 't' },
    })
    const credentials = await load(`${first}:${second}`)
    expect([credentials.server, credentials.namespace]).toEqual(['https://first', 'mine'])
    expect(await credentials.access()).toEqual({ headers: { authorization: 'Bearer t' }, tls: {} })
    expect((await load(`${first}:${second}`, 'y')).namespace).toBeUndefined()
  })

  it('in KUBECONFIG may be missing or empty, but not all of them', async () => {
    const there = folder.config({ user: { token: 't' } })
    const empty = folder.write('empty', '')
    const missing = join(folder.path, 'missing')
    const { client, namespace } = await connect({ env: { KUBECONFIG: `${missing}::${empty}:${there}` } })
    await client[Symbol.asyncDispose]()
    expect(namespace).toBe('mine')
    const message = `kubeconfig ${missing}: there is no such file`
    expect(await refusal(connect({ env: { KUBECONFIG: missing } }))).toBe(message)
    expect(await refusal(connect({ kubeconfig: `${missing}:${there}`, env: {} }))).toContain(
      message.slice(0, 20),
    )
  })

  it('may have incomplete entries that are unused', async () => {
    const half = folder.write(
      'half',
      `clusters: [{ name: d }, null]
users: [{ name: v, user: { token: 12 } }, { name: w, user: { auth-provider: { name: gcp } } }]
contexts: [{ name: y, context: { namespace: later } }]
preferences: null`,
    )
    expect(await serverOf(`${half}:${folder.config({})}`)).toBe('https://127.0.0.1:1')
  })

  it.each([
    ['', 'it has no context'],
    [
      'contexts: [{ name: dev }, { name: prod }]',
      'it has no current-context: choose one by "kubectl config use-context dev", or prod',
    ],
    [
      '{ current-context: prd, contexts: [{ name: prod }] }',
      'there is no context "prd" (did you mean "prod"?)',
    ],
    ['{ a: ', 'unexpected end of the stream'],
    ['users:\n\tsecret: x', 'tab characters must not be used in indentation at line 2, column 1'],
    ['- a', 'not a kubeconfig'],
    [Buffer.from('# J\xfcrgen', 'latin1'), 'it is not UTF-8'],
    ['current-context: 7', 'current-context of the kubeconfig is not a string: put it in quotes'],
    ['current-context: z', 'there is no context "z"'],
    ['{ current-context: x, contexts: [{ name: x }] }', 'context "x" names no cluster'],
    ['{ current-context: x, contexts: [{ name: x, context: { cluster: c } }] }', 'there is no cluster "c"'],
  ])('are rejected if unusable: %s', async (content, why) => {
    const path = folder.write('config', content)
    const error = await load(path).catch((error: unknown) => error)
    expect(error).toMatchObject({ code: 'BAD_KUBECONFIG' })
    expect((error as Error).message).toContain(`kubeconfig ${path}: ${why}`)
    expect((error as Error).message).not.toContain('secret')
  })
})

describe('a kubeconfig cluster', () => {
  it.each([
    [{ server: '10.0.0.1:6443' }, 'http://10.0.0.1:6443'],
    [{ server: 'localhost:6443', 'insecure-skip-tls-verify': true }, 'https://localhost:6443'],
    [{ server: 'https://a.test/path/' }, 'https://a.test/path/'],
  ])('%j has the URL %s', async (cluster, server) => {
    expect(await serverOf(folder.config({ cluster }))).toBe(server)
  })

  it('is sent no credentials over plain HTTP unless it is local', async () => {
    const user = { token: 'secret' }
    for (const [server, headers] of [
      ['https://a.test', { authorization: 'Bearer secret' }],
      ['http://127.0.0.1:8080', { authorization: 'Bearer secret' }],
      ['http://a.test', {}],
    ] as const) {
      const { access } = await load(folder.config({ cluster: { server }, user }))
      expect((await access()).headers).toEqual(headers)
    }
  })

  it.each([
    [{ server: '' }, 'cluster "c" has no server'],
    [{ server: 'https://a b' }, 'server of cluster "c" is not a URL: https://a b'],
    [
      { 'certificate-authority-data': caOne },
      'certificate-authority-data of cluster "c" is not PEM in base64',
    ],
    [{ 'proxy-url': 'ftp://x' }, 'proxy-url of cluster "c" is not http://, https:// or socks5://: ftp://x'],
  ])('%j is rejected', async (cluster, why) => {
    const path = folder.config({ cluster })
    expect(await refusal(load(path))).toBe(`kubeconfig ${path}: ${why}`)
  })

  it('has TLS settings, with inline data taking precedence over files', async () => {
    const path = folder.config({
      cluster: {
        'certificate-authority': 'gone',
        'certificate-authority-data': base64(caOne),
        'tls-server-name': 'api',
        'insecure-skip-tls-verify': true,
      },
      user: {
        'client-certificate': 'gone',
        'client-certificate-data': base64(client),
        'client-key': 'gone',
        'client-key-data': base64(clientKey),
      },
    })
    const tls = { ca: caOne, cert: client, key: clientKey, servername: 'api', rejectUnauthorized: false }
    expect(await accessOf(path)).toEqual({ headers: {}, tls })
  })
})

describe('a kubeconfig user', () => {
  it('has certificate files that are relative to the kubeconfig and are reloaded', async () => {
    mkdirSync(join(folder.path, 'sub'))
    folder.write('sub/ca', caOne)
    folder.write('sub/crt', client)
    folder.write('sub/key', clientKey)
    const user = { 'client-certificate': 'crt', 'client-key': 'key' }
    const path = folder.config({ cluster: { 'certificate-authority': 'ca' }, user }, 'sub/config')
    const credentials = await load(`${folder.write('empty', '')}:${path}`)
    expect((await credentials.access()).tls).toEqual({ ca: caOne, cert: client, key: clientKey })
    folder.write('sub/ca', caTwo)
    credentials.renew()
    expect((await credentials.access()).tls.ca).toBe(caTwo)
    // The files may be missing while they are replaced.
    for (const name of ['ca', 'crt']) rmSync(join(folder.path, 'sub', name))
    credentials.renew()
    expect((await credentials.access()).tls).toEqual({ ca: caTwo, cert: client, key: clientKey })
  })

  it('keeps the last token while the token file is missing', async () => {
    const clock = new FakeClock()
    const file = folder.write('token', 'a\n')
    const credentials = await load(folder.config({ user: { token: 'old', tokenFile: 'token' } }), 'x', clock)
    const shown = async () => {
      clock.advance(60_000)
      return (await credentials.access()).headers.authorization
    }
    expect(await shown()).toBe('Bearer a')
    rmSync(file)
    expect(await shown()).toBe('Bearer a')
    folder.write('token', 'b\n')
    expect(await shown()).toBe('Bearer b')
  })

  it('supports basic authentication', async () => {
    const { headers } = await accessOf(folder.config({ user: { username: 'a', password: 'b' } }))
    expect(headers).toEqual({ authorization: `Basic ${base64('a:b')}` })
  })

  it('supports impersonation, with groups, uid and extra fields', async () => {
    const user = {
      as: 'jane',
      'as-uid': '7',
      'as-groups': ['dev', 'ops'],
      'as-user-extra': { scopes: ['a', 'b'], 'acme.com/ü (1)': ['c'] },
    }
    expect((await accessOf(folder.config({ user }))).headers).toEqual({
      'impersonate-user': 'jane',
      'impersonate-uid': '7',
      'impersonate-group': ['dev', 'ops'],
      'impersonate-extra-scopes': ['a', 'b'],
      'impersonate-extra-acme.com%2F%C3%BC%20%281%29': ['c'],
    })
  })

  it.each([
    [
      { 'as-groups': ['dev'] },
      'user "u" has as-groups, as-uid or as-user-extra, which need "as" with a name',
    ],
    [{ token: 12 }, 'token of user "u" is not a string: put it in quotes'],
    [
      { 'auth-provider': { name: 'gcp' } },
      'auth-provider "gcp" of user "u" is not supported: use an exec plugin',
    ],
  ])('%j is rejected', async (user, why) => {
    const path = folder.config({ user })
    expect(await refusal(load(path))).toBe(`kubeconfig ${path}: ${why}`)
  })
})
