/** An untyped API object, for brevity in tests. */
// biome-ignore lint/suspicious/noExplicitAny: tests inspect objects of every API kind
export type Json = any
