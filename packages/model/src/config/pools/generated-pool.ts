/**
 * Whether `--address` or a program's address list has generated the pool. Its name means nothing to the user, and neither do its
 * Services or its advertisements, which have the pool's name.
 */
export const isGeneratedPool = (pool: string | null | undefined): boolean =>
  /^host-addresses(-|$)/.test(pool ?? '')
