import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { parseChecks } from './health/checks.ts'
import { messageOf } from './health/probe-result.ts'
import { urlHook } from './hooks/notifiers.ts'

const valid = `Basic ${btoa('admin:s@cret')}`
const move = { address: '10.0.0.1', service: 'default/web', from: null, to: 'a' }
const folder = mkdtempSync(join(tmpdir(), 'carillon-test-'))
const servers: Server[] = []
let requests: (readonly [path: string, authorization: string | undefined])[] = []
let host = ''
let otherHost = ''

/** Starts a server that requires the credentials, and redirects `/redirect?URL`. Returns its address and port. */
async function listen(): Promise<string> {
  const server = createServer(({ url = '', headers }, response) => {
    requests.push([url, headers.authorization])
    const [, location] = /^\/redirect\?(.*)/.exec(url) ?? []
    if (location === undefined) response.writeHead(headers.authorization === valid ? 204 : 401).end()
    else response.writeHead(307, { location }).end()
  })
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

beforeAll(async () => {
  host = await listen()
  otherHost = await listen()
})

beforeEach(() => {
  requests = []
})

afterAll(() => {
  for (const server of servers) server.close().closeAllConnections()
  rmSync(folder, { recursive: true })
})

const check = (text: string): Promise<string | undefined> | undefined =>
  parseChecks(text)[0]?.ask(60_000).then(messageOf)
const call = (url: string): Promise<void> => urlHook(url)(move, new AbortController().signal)

function probeFile(text: string): string {
  const path = join(folder, 'probes.yaml')
  writeFileSync(path, text)
  return path
}

it('hooks and checks send the decoded credentials and the query', async () => {
  await call(`http://admin:s%40cret@${host}/moved?token=1`)
  expect(await check(`http://admin:s%40cret@${host}/health?token=2`)).toBeUndefined()
  expect(requests).toEqual([
    ['/moved?token=1', valid],
    ['/health?token=2', valid],
  ])
})

it('a 401 fails a check only if it has credentials', async () => {
  expect(await check(`http://${host}/health?token=1`)).toBeUndefined()
  expect(await check(`http://admin:old@${host}/health?token=1`)).toBe(`http://${host}/health answers 401`)
})

it('a 401 fails a probe with an Authorization header', async () => {
  const httpHeaders = [{ name: 'Authorization', value: 'Bearer old' }]
  const httpGet = { port: host.split(':')[1], path: '/health?token=1', httpHeaders }
  expect(await check(probeFile(JSON.stringify({ httpGet })))).toBe(`http://${host}/health answers 401`)
})

it('a hook keeps its credentials on a redirect only within the origin', async () => {
  await call(`http://admin:s%40cret@${host}/redirect?/here`)
  await expect(call(`http://admin:s%40cret@${host}/redirect?http://${otherHost}/there`)).rejects.toThrow(
    'answers 401',
  )
  expect(requests.filter(([path]) => !path.startsWith('/redirect'))).toEqual([
    ['/here', valid],
    ['/there', undefined],
  ])
})

it.each([
  ['a 401', () => `http://admin:secret@${host}/?secret`],
  ['a blocked port', () => 'http://admin:secret@127.0.0.1:1/?secret'],
  ['an invalid URL', () => 'http://admin:secret@127.0.0.1:99999/?secret'],
  ['an invalid redirect', () => `http://${host}/redirect?http://[/?secret`],
])('the error of a hook has no password or query after %s', async (_, url) => {
  const error = await call(url()).catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(Error)
  expect(inspect(error, { depth: 10 })).not.toContain('secret')
})

it('omits the arguments of a command, and redacts the URLs in its output', async () => {
  expect(await check(`/bin/echo 'http://admin:${'secret'.repeat(30)}@host/?secret' && false`)).toBe(
    '/bin/echo exited with code 1: http://***@host/',
  )
})

it.each([
  ['httpGet:\n  path: /?secret\n port: 80\n', /in line 3$/],
  ['httpGet: { host: "admin:secret@host", port: 80 }', /host has to be a name or an address$/],
])('does not quote the invalid probe file %j', (text, message) => {
  const parse = (): unknown => parseChecks(probeFile(text))
  expect(parse).toThrow(message)
  expect(parse).not.toThrow('secret')
})
