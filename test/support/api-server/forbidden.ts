import { Refusal } from '@carillon/test-apiserver'

/** The 403 response for an account that lacks a permission. */
export const forbidden = (verb: string, resource: string): Refusal =>
  new Refusal({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    code: 403,
    reason: 'Forbidden',
    message: `User "x" cannot ${verb} resource "${resource}"`,
  })
