import type { QueryOptions } from '../command-line/flags/queries.ts'
import { mergedByResult } from '../eligibility-lines.ts'
import { type Printer, paint, table } from '../terminal.ts'

/** `carillon members`: 0 if a member is alive, 1 otherwise. */
export async function members(options: QueryOptions, terminal: Printer): Promise<number> {
  const status = await options.getStatus()
  if (options.json) terminal.json(status.members)
  else {
    const hasObstacles = status.members.some(({ obstacles = [] }) => obstacles.length > 0)
    const rows = status.members.map(({ name, address, liveness, obstacles = [] }) => [
      name,
      address || '-',
      paint(
        terminal,
        liveness === 'alive' ? 'green' : liveness === 'suspect' ? 'yellow' : 'red',
        liveness === 'dead' ? 'down' : liveness,
      ),
      ...(hasObstacles
        ? [
            mergedByResult(obstacles)
              .map(({ message }) => message)
              .join('; '),
          ]
        : []),
    ])
    terminal.print(table(['NAME', 'ADDRESS', 'LIVENESS', ...(hasObstacles ? ['REMARKS'] : [])], rows))
  }
  return status.members.some(member => member.liveness === 'alive') ? 0 : 1
}
