/** An authenticated user. */
export interface User {
  readonly name: string
  readonly groups: readonly string[]
  readonly uid?: string
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

/** An administrator, and the user of every request if the server does not authenticate. */
export const admin: User = { name: 'system:admin', groups: ['system:masters', 'system:authenticated'] }

/** A user as reviews describe it. */
export const userInfo = ({ name, groups, uid }: User): object => ({
  username: name,
  groups,
  ...(uid === undefined ? {} : { uid }),
})
