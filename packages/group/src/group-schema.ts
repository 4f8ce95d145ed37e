/**
 * The types of a group, as the type argument of `join`. Each field is optional. The types are not checked at run
 * time, and all values travel as JSON.
 *
 * @example
 * ```ts
 * import { join } from 'carillon'
 *
 * interface Shop {
 *   data: { http: number }
 *   messages: { invalidate: string }
 *   requests: { stock: (item: string) => number }
 * }
 *
 * const group = await join<Shop>({ data: { http: 8080 }, keyFile: 'gossip.key' })
 * group.on('message', ({ invalidate }) => console.log(invalidate))
 * group.handle('stock', item => item.length)
 * ```
 */
export interface GroupSchema {
  /** The type of `member.data`. */
  readonly data?: object
  /** The type of the messages of `send` and `broadcast`. */
  readonly messages?: unknown
  /** A function type for each request name, from the request to its response. */
  readonly requests?: object
}

/** A field of a schema, or `Default` if the schema omits the field or is `any`, as after `instanceof Group`. */
type FieldOf<Schema, Field extends keyof GroupSchema, Default> = unknown extends Schema
  ? Default
  : Schema extends { readonly [Key in Field]: infer Type }
    ? Type
    : Default

type RequestsOf<Schema> = FieldOf<Schema, 'requests', Record<string, (request: unknown) => unknown>>

/** `Readonly` also makes an interface assignable to `MemberData`. */
export type DataOf<Schema> = Readonly<FieldOf<Schema, 'data', Record<string, unknown>>>

export type MessageOf<Schema> = FieldOf<Schema, 'messages', unknown>

export type RequestName<Schema> = keyof RequestsOf<Schema> & string

export type RequestOf<Schema, Name extends RequestName<Schema>> = RequestsOf<Schema>[Name] extends (
  ...parameters: infer Parameters
) => unknown
  ? Parameters[0]
  : never

export type ResponseOf<Schema, Name extends RequestName<Schema>> = RequestsOf<Schema>[Name] extends (
  ...parameters: never
) => infer Response
  ? Awaited<Response>
  : never
