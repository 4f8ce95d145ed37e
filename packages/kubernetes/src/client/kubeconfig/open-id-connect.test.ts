import { text } from 'node:stream/consumers'
import { FakeClock } from '@carillon/runtime/testing'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { certificates } from '../../test-support/certificates.ts'
import { base64, KubeconfigFolder } from '../../test-support/kubeconfig-folder.ts'
import { LoopbackServer } from '../../test-support/loopback-server.ts'
import { kubeconfig } from './kubeconfig.ts'

const { caOne, serverOne: cert, serverOneKey: key } = certificates
const start = new Date('2026-01-01T00:00:00Z')

/** An unsigned token that expires after some seconds. */
const tokenFor = (seconds: number): string =>
  `${base64('{}')}.${Buffer.from(JSON.stringify({ exp: start.getTime() / 1000 + seconds })).toString('base64url')}.x`

let folder: KubeconfigFolder
let provider: LoopbackServer
let answers: object[]
const requests: string[] = []
beforeEach(async () => {
  folder = new KubeconfigFolder()
  requests.length = 0
  provider = await LoopbackServer.start(
    async (request, response) => {
      const discovery = request.url === '/realm/.well-known/openid-configuration'
      if (!discovery) requests.push(`${request.url} ${request.headers.authorization} ${await text(request)}`)
      const answer = discovery ? { token_endpoint: `${provider.url}/token` } : answers.shift()
      response.writeHead(answer ? 200 : 400).end(JSON.stringify(answer ?? { error: 'invalid_grant' }))
    },
    { cert, key },
  )
})
afterEach(async () => {
  folder[Symbol.dispose]()
  await provider[Symbol.asyncDispose]()
})

it('renews an expired id-token with the refresh-token', async () => {
  answers = [{ id_token: tokenFor(200), refresh_token: 'r2' }, { id_token: tokenFor(300) }]
  const config = {
    'idp-issuer-url': `${provider.url}/realm/`,
    'idp-certificate-authority-data': base64(caOne),
    'client-id': 'me',
    'client-secret': 's/1',
    'id-token': tokenFor(100),
    'refresh-token': 'r1',
  }
  const path = folder.config({ user: { 'auth-provider': { name: 'oidc', config } } })
  const clock = new FakeClock(start)
  const credentials = await kubeconfig({ clock, path, env: {} })
  const shown = async () => (await credentials.access()).headers.authorization
  expect([await shown(), requests]).toEqual([`Bearer ${tokenFor(100)}`, []])
  clock.advance(90_000)
  expect(await shown()).toBe(`Bearer ${tokenFor(200)}`)
  clock.advance(100_000)
  expect(await shown()).toBe(`Bearer ${tokenFor(300)}`)
  const basic = `Basic ${base64('me:s%2F1')}`
  expect(requests).toEqual(
    ['r1', 'r2'].map(token => `/token ${basic} grant_type=refresh_token&refresh_token=${token}`),
  )
  clock.advance(100_000)
  await expect(shown()).rejects.toThrow(
    `user "u" of the kubeconfig cannot be authenticated by ${provider.url}/realm/: ${provider.url}/token returned 400: invalid_grant`,
  )
})

it('names the login method if the kubeconfig has an expired id-token and no issuer', async () => {
  const config = { 'id-token': tokenFor(-1) }
  const path = folder.config({ user: { 'auth-provider': { name: 'oidc', config } } })
  const login = async () => (await kubeconfig({ clock: new FakeClock(start), path, env: {} })).access()
  await expect(login()).rejects.toThrow('cannot be authenticated by OpenID Connect: its id-token has expired')
})
