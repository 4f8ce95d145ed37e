import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { PeerCertificate, TLSSocket } from 'node:tls'
import { unauthorized } from '../api/status.ts'
import { admin, type User } from './user.ts'

const anonymous: User = { name: 'system:anonymous', groups: ['system:unauthenticated'] }
const authenticated = 'system:authenticated'

/** How requests without credentials are treated. */
export interface AuthenticatorOptions {
  /** Every request is made as `system:admin`, with or without credentials. */
  readonly unrestricted: boolean
  /** Requests without credentials are made as `system:anonymous`; otherwise they get a 401. */
  readonly anonymousAllowed: boolean
}

/** Identifies users by bearer token or client certificate. */
export class Authenticator {
  readonly #tokens = new Map<string, User>()
  readonly #unrestricted: boolean
  readonly #anonymousAllowed: boolean

  constructor({ unrestricted, anonymousAllowed }: AuthenticatorOptions) {
    this.#unrestricted = unrestricted
    this.#anonymousAllowed = anonymousAllowed
  }

  /** Issues a bearer token for a user. */
  issue(user: User): string {
    const token = randomBytes(24).toString('base64url')
    this.#tokens.set(token, user)
    return token
  }

  /** Revokes a token. */
  revoke(token: string): void {
    this.#tokens.delete(token)
  }

  /** The user of a token, or undefined for an unknown one. */
  ofToken(token: string): User | undefined {
    const user = this.#tokens.get(token)
    return user && { ...user, groups: [...new Set([...user.groups, authenticated])] }
  }

  /** @throws Refusal 401 */
  userOf(request: IncomingMessage): User {
    if (this.#unrestricted) return admin
    const bearer = /^Bearer +(.+)$/i.exec(request.headers.authorization ?? '')?.[1]
    if (bearer !== undefined) {
      const user = this.ofToken(bearer.trim())
      if (user === undefined) throw unauthorized()
      return user
    }
    const certified = ofCertificate(request.socket as Partial<TLSSocket>)
    if (certified !== undefined) return certified
    if (!this.#anonymousAllowed) throw unauthorized()
    return anonymous
  }
}

/** The user of a client certificate: CN is the name, O are the groups. */
function ofCertificate(socket: Partial<TLSSocket>): User | undefined {
  if (socket.authorized !== true) return undefined
  const { subject } = (socket.getPeerCertificate?.() ?? {}) as Partial<PeerCertificate>
  const { CN: name, O: groups } = (subject ?? {}) as {
    readonly CN?: string
    readonly O?: string | readonly string[]
  }
  if (name === undefined || name === '') return undefined
  const all = groups === undefined ? [] : typeof groups === 'string' ? [groups] : groups
  return { name, groups: [...all, authenticated] }
}

/** The user of a ServiceAccount. */
export const serviceAccountUser = (namespace: string, name: string): User => ({
  name: `system:serviceaccount:${namespace}:${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
})
