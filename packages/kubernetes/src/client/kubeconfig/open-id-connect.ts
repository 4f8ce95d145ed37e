import { Buffer } from 'node:buffer'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { json } from 'node:stream/consumers'
import { redactUrl } from '@carillon/runtime/unstable'
import { type Fields, fieldsOf, textOf } from '../../fields.ts'
import { readCredential } from '../in-cluster.ts'
import type { KubeconfigEntry } from './entry.ts'
import { type Login, loginFailed } from './login.ts'

/** Timeout for a response of the identity provider, in milliseconds. */
const timeoutMs = 30_000

/** A token is renewed this long before it expires, to tolerate clock skew. In milliseconds. */
const marginMs = 10_000

/** The fields of an identity provider's response. Throws the provider's error unless the status is 200. */
export function readResponse(url: string, status: number | undefined, body: unknown): Fields {
  const fields = fieldsOf(body)
  if (status === 200) return fields
  throw new Error(
    `${redactUrl(url)} returned ${status}: ${textOf(fields.error_description) || textOf(fields.error)}`,
  )
}

/** Gets a JSON object, by POST if there is a form. */
function requestJson(
  url: string,
  ca: string | undefined,
  form?: URLSearchParams,
  authorization?: string,
): Promise<Fields> {
  // The error of `new URL` would contain the password.
  if (!URL.canParse(url)) return Promise.reject(new Error(`${redactUrl(url)} is not a valid URL`))
  const options = {
    method: form ? 'POST' : 'GET',
    headers: {
      accept: 'application/json',
      ...(form ? { 'content-type': 'application/x-www-form-urlencoded' } : {}),
      ...(authorization === undefined ? {} : { authorization }),
    },
    signal: AbortSignal.timeout(timeoutMs),
    ...(ca === undefined ? {} : { ca }),
  }
  return new Promise((resolve, reject) => {
    const sent = (url.startsWith('http:') ? httpRequest : httpsRequest)(url, options, response => {
      json(response)
        .then(body => readResponse(url, response.statusCode, body))
        .then(resolve, reject)
    })
    sent.on('error', reject).end(form?.toString())
  })
}

/** When to renew a JSON Web Token, as wall-clock milliseconds; NaN if it has no `exp` claim. */
export function expiryOf(token: string): number {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())
    return Number(fieldsOf(claims).exp) * 1000 - marginMs
  } catch {
    return Number.NaN
  }
}

/**
 * The login function of a user whose `auth-provider` is `oidc`. Returns the id-token, and renews it with the
 * refresh-token once expired. Rejects with `CREDENTIALS_UNAVAILABLE`.
 */
export function openIdConnect(
  user: KubeconfigEntry,
  config: KubeconfigEntry,
  now: () => number,
): () => Promise<Login> {
  let token = config.text('id-token')
  let refreshToken = config.text('refresh-token')
  const issuer = config.text('idp-issuer-url') ?? ''
  const client = config.text('client-id') ?? ''
  const provider = redactUrl(issuer) || 'OpenID Connect'
  const secret = config.text('client-secret')
  const caFile = config.file('idp-certificate-authority')
  const caData = config.pem('idp-certificate-authority-data')

  const refresh = async (refresh_token: string): Promise<string> => {
    const ca = caData ?? (caFile === undefined ? undefined : await readCredential(caFile))
    const { token_endpoint } = await requestJson(
      `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`,
      ca,
    )
    const form = new URLSearchParams({ grant_type: 'refresh_token', refresh_token })
    const pair = [client, secret].map(part => encodeURIComponent(part ?? '')).join(':')
    if (secret === undefined) form.set('client_id', client)
    const basic = secret === undefined ? undefined : `Basic ${Buffer.from(pair).toString('base64')}`
    const response = await requestJson(textOf(token_endpoint), ca, form, basic)
    refreshToken = textOf(response.refresh_token) || refreshToken
    if (textOf(response.id_token) === '') throw new Error('the response has no id_token')
    return textOf(response.id_token)
  }

  return async () => {
    if (token === undefined || now() >= expiryOf(token)) {
      if (refreshToken === undefined)
        throw loginFailed(user, provider, 'its id-token has expired: log in with kubectl again')
      token = await refresh(refreshToken).catch(cause => {
        throw loginFailed(user, provider, (cause as Error).message, cause)
      })
    }
    const expiresAt = expiryOf(token)
    const authorization = `Bearer ${token}`
    return Number.isNaN(expiresAt) ? { authorization } : { authorization, expiresAt }
  }
}
