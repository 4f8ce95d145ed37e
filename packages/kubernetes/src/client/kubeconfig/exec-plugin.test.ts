import { readFileSync } from 'node:fs'
import { FakeClock } from '@carillon/runtime/testing'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { certificates } from '../../test-support/certificates.ts'
import { guardedServer } from '../../test-support/guarded-server.ts'
import { base64, KubeconfigFolder } from '../../test-support/kubeconfig-folder.ts'
import { Client } from '../client.ts'
import type { Credentials } from '../credentials.ts'
import { HttpTransport } from '../http-transport.ts'
import { resourceTypes } from '../resource-type.ts'
import { kubeconfig } from './kubeconfig.ts'

const { caOne, client, clientKey } = certificates
const apiVersion = 'client.authentication.k8s.io/v1'

let folder: KubeconfigFolder
beforeEach(() => {
  folder = new KubeconfigFolder()
})
afterEach(() => folder[Symbol.dispose]())

/** Writes a plugin that records its input and returns the tokens `t1`, `t2`, ... */
function plugin(status: object = {}): string {
  folder.write(
    'plugin',
    `#!${process.execPath}
const { appendFileSync, readFileSync } = require('node:fs')
const { KUBERNETES_EXEC_INFO: info, REALM: realm } = process.env
appendFileSync(__dirname + '/calls', JSON.stringify({ info: JSON.parse(info), realm, args: process.argv.slice(2) }) + '\\n')
const token = 't' + readFileSync(__dirname + '/calls', 'utf8').trim().split('\\n').length
console.log(JSON.stringify({ status: { token, ...${JSON.stringify(status)} } }))`,
    0o700,
  )
  return './plugin'
}

const calls = () =>
  readFileSync(`${folder.path}/calls`, 'utf8')
    .trim()
    .split('\n')
    .map(line => JSON.parse(line))

const load = (exec: object, cluster = {}, clock = new FakeClock()): Promise<Credentials> => {
  const path = folder.config({ cluster, user: { exec: { apiVersion, interactiveMode: 'Never', ...exec } } })
  return kubeconfig({ clock, path, env: {} })
}
const tokenOf = async (credentials: Credentials) => (await credentials.access()).headers.authorization
const refusal = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'accepted',
    (error: Error) => error.message,
  )

it('runs a plugin relative to the kubeconfig, with the same cluster info as kubectl', async () => {
  folder.write('ca', caOne)
  const config = { audience: 'carillon', level: 2 }
  const cluster = {
    'certificate-authority': 'ca',
    'tls-server-name': 'api',
    extensions: [
      { name: 'other', extension: {} },
      { name: 'client.authentication.k8s.io/exec', extension: config },
    ],
  }
  const exec = {
    command: plugin(),
    args: ['get', 'token'],
    env: [{ name: 'REALM', value: 'lab' }],
    provideClusterInfo: true,
  }
  expect(await tokenOf(await load(exec, cluster))).toBe('Bearer t1')
  expect(calls()).toEqual([
    {
      args: ['get', 'token'],
      realm: 'lab',
      info: {
        apiVersion,
        kind: 'ExecCredential',
        spec: {
          interactive: false,
          cluster: {
            server: 'https://127.0.0.1:1',
            'tls-server-name': 'api',
            'insecure-skip-tls-verify': false,
            'certificate-authority-data': base64(caOne),
            config,
          },
        },
      },
    },
  ])
})

it('keeps credentials without expiry until the server rejects them', async () => {
  const clock = new FakeClock()
  const { server, authorizations: shown } = await guardedServer(['t2'])
  const cluster = { server: server.url, 'certificate-authority-data': base64(caOne) }
  const credentials = await load({ command: plugin() }, cluster, clock)
  clock.advance(3_600_000)
  expect(await tokenOf(credentials)).toBe('Bearer t1')
  // A TLS failure reloads the certificates, but does not trigger a new login.
  credentials.renew()
  expect(await tokenOf(credentials)).toBe('Bearer t1')
  await using client = new Client({ transport: new HttpTransport(credentials), clock })
  const refused = await credentials.access()
  await client.list(resourceTypes.nodes)
  expect(shown).toEqual(['Bearer t1', 'Bearer t2'])
  // The 401 for an earlier request arrives late.
  credentials.renew(refused)
  expect(await tokenOf(credentials)).toBe('Bearer t2')
  await server[Symbol.asyncDispose]()
})

it('renews credentials when they expire', async () => {
  const clock = new FakeClock(new Date('2026-01-01T00:00:00Z'))
  const command = plugin({ expirationTimestamp: '2026-01-01T00:00:30Z' })
  const credentials = await load({ command }, {}, clock)
  clock.advance(29_999)
  expect(await tokenOf(credentials)).toBe('Bearer t1')
  clock.advance(1)
  expect(await tokenOf(credentials)).toBe('Bearer t2')
})

it('accepts a client certificate from a plugin', async () => {
  const command = plugin({ token: '', clientCertificateData: client, clientKeyData: clientKey })
  const credentials = await load({ command })
  expect(await credentials.access()).toEqual({ headers: {}, tls: { cert: client, key: clientKey } })
})

it('does not run the plugin for a user with a token', async () => {
  const path = folder.config({ user: { token: 'own', exec: { apiVersion, command: './missing' } } })
  expect(await tokenOf(await kubeconfig({ clock: new FakeClock(), path, env: {} }))).toBe('Bearer own')
})

it('reports a plugin failure with the first line of its output, or with the install hint', async () => {
  const node = process.execPath
  const by = (command: string) => `user "u" of the kubeconfig cannot be authenticated by ${command}: `
  const run = (script: string) => refusal(load({ command: node, args: ['-e', script] }))
  expect(await run('console.error("log in first\\nsecret"); process.exit(1)')).toBe(`${by(node)}log in first`)
  expect(await run('process.exit(3)')).toBe(`${by(node)}it exited with code 3`)
  expect(await run('console.log("hello")')).toBe(`${by(node)}its output is not JSON`)
  expect(await run('console.log("{}")')).toBe(
    `${by(node)}it returned neither a token nor a certificate with its key`,
  )
  // An unreadable folder in the user's PATH would turn the error into EACCES.
  const env = [{ name: 'PATH', value: '/usr/bin' }]
  const absent = { command: 'no-such-plugin', env, installHint: 'install it from example.com\n' }
  expect(await refusal(load(absent))).toBe(
    `${by('no-such-plugin')}there is no such program: install it from example.com`,
  )
})
