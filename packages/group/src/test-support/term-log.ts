import type { LeadOptions } from '../elections/election-options.ts'
import type { Group } from '../group.ts'

/** Records the terms of the task `db` as `+member` at the start and `-member` at the abort. */
export class TermLog {
  readonly lines: string[] = []

  lead(group: Group, options?: LeadOptions): void {
    group.lead(
      'db',
      async ({ signal }) => {
        this.lines.push(`+${group.name}`)
        await new Promise(resolve => signal.addEventListener('abort', resolve))
        this.lines.push(`-${group.name}`)
      },
      options,
    )
  }
}

/** The members in the failover order of the task `db`. */
export const ranked = (groups: readonly Group[]): [Group, Group, Group] =>
  groups[0]?.owners('db', groups.length).map(name => groups.find(group => group.name === name)) as [
    Group,
    Group,
    Group,
  ]
