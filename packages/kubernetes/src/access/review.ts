import { CarillonError } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { fieldsOf, textOf } from '../fields.ts'

/**
 * Authenticates a token (TokenReview), then checks whether its user may `get` the path (SubjectAccessReview).
 * Rejects if the API server returns no decision.
 */
export async function review(
  client: Client,
  token: string,
  path: string,
  timeoutMs: number,
): Promise<'allowed' | 'unauthenticated' | 'forbidden'> {
  const tokenReview = await client.create(
    resourceTypes.tokenReviews,
    { metadata: {}, spec: { token } },
    { timeoutMs },
  )
  const { authenticated, user } = statusOf(tokenReview)
  // For every rejected token, `authenticated` is absent and `error` is set.
  if (authenticated !== true) return 'unauthenticated'
  const { username, uid, groups, extra } = fieldsOf(user)
  if (textOf(username) === '') throw undecided('TokenReview', 'the response has no username')
  const accessReview = await client.create(
    resourceTypes.subjectAccessReviews,
    {
      metadata: {},
      spec: { user: username, uid, groups, extra, nonResourceAttributes: { path, verb: 'get' } },
    },
    { timeoutMs },
  )
  const { allowed, denied } = statusOf(accessReview)
  return allowed === true && denied !== true ? 'allowed' : 'forbidden'
}

const statusOf = ({ status }: KubeObject): Readonly<Record<string, unknown>> => fieldsOf(status)

const undecided = (kind: string, why: string): CarillonError =>
  new CarillonError('API_BAD_ANSWER', `a ${kind} returned no decision: ${why}`, { kind })
