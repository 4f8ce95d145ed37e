import { type FieldError, notSupported } from '../api/field-error.ts'
import { badRequest, invalid, type Refusal } from '../api/status.ts'
import type { Verb } from '../kinds/api-type.ts'
import type { FieldValidation } from '../registry/call.ts'
import type { ListOptions } from '../registry/list-options.ts'

/** Parses an integer query parameter. A negative value counts as unset. @throws Refusal 400 */
export function integerParam(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name)
  if (text === null || text === '') return undefined
  if (!/^[-+]?\d+$/.test(text)) throw badRequest(`strconv.ParseInt: parsing "${text}": invalid syntax`)
  return Number(text) < 0 ? undefined : Number(text)
}

/** A boolean in a query. */
export const flag = (query: URLSearchParams, name: string): boolean | undefined => {
  const text = query.get(name)
  return text === null ? undefined : text === '' || text === 'true' || text === '1'
}

/** The options of a list or watch. @throws Refusal 400 */
export const listOptions = (query: URLSearchParams): ListOptions => ({
  labelSelector: query.get('labelSelector') ?? '',
  fieldSelector: query.get('fieldSelector') ?? '',
  resourceVersion: query.get('resourceVersion') ?? '',
  resourceVersionMatch: query.get('resourceVersionMatch') ?? '',
  limit: integerParam(query, 'limit') ?? 0,
  continue: query.get('continue') ?? '',
})

/** The kind of the options object of each write verb, as named in errors. */
const optionsKinds: Partial<Readonly<Record<Verb, string>>> = {
  create: 'CreateOptions',
  update: 'UpdateOptions',
  patch: 'PatchOptions',
}

const invalidOption = (verb: Verb, error: FieldError): Refusal =>
  invalid({ group: 'meta.k8s.io', name: optionsKinds[verb] ?? 'DeleteOptions' }, '', [error])

/** @throws Refusal 422 */
export function dryRun(query: URLSearchParams, verb: Verb): boolean {
  const values = query.getAll('dryRun')
  if (values.some(value => value !== 'All'))
    throw invalidOption(verb, notSupported('dryRun', values, ['All']))
  return values.length > 0
}

/** @throws Refusal 422 */
export function fieldValidation(query: URLSearchParams, verb: Verb): FieldValidation {
  const text = query.get('fieldValidation') ?? 'Warn'
  if (text === '' || text === 'Warn') return 'Warn'
  if (text === 'Ignore' || text === 'Strict') return text
  throw invalidOption(verb, notSupported('fieldValidation', text, ['', 'Ignore', 'Strict', 'Warn']))
}

/** The field manager of a write: `fieldManager`, or else the program in the user agent. */
export const managerOf = (query: URLSearchParams, userAgent: string | undefined): string =>
  (query.get('fieldManager') || (userAgent ?? '').split('/')[0] || 'unknown').slice(0, 128)
