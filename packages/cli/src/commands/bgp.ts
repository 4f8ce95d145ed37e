import { abbreviate } from '../announcement-lines.ts'
import { noService } from '../client.ts'
import type { BgpOptions } from '../command-line/flags/queries.ts'
import { routesOf } from '../routes.ts'
import { displayNames } from '../service-name.ts'
import { sessionTable } from '../sessions.ts'
import { type Printer, paint, table } from '../terminal.ts'

/** `carillon bgp sessions`: 0 when there are sessions and all of them are established, 1 otherwise. */
export async function bgpSessions(options: BgpOptions, terminal: Printer): Promise<number> {
  const status = await options.getStatus(noService)
  const sessions = status.sessions.filter(({ peer }) => options.peer === undefined || peer === options.peer)
  if (options.json) terminal.json(sessions)
  else if (sessions.length > 0) terminal.print(sessionTable(sessions, status.now, terminal))
  else
    terminal.print(
      `${status.node} has no BGP session: no BGPPeer${options.peer === undefined ? '' : ` ${options.peer}`} selects it`,
    )
  return sessions.length > 0 && sessions.every(({ state }) => state === 'Established') ? 0 : 1
}

/** `carillon bgp routes`: 0 when there are routes and all of them are announced, 1 otherwise. */
export async function bgpRoutes(options: BgpOptions, terminal: Printer): Promise<number> {
  const status = await options.getStatus()
  const routes = routesOf(status).filter(({ peer }) => options.peer === undefined || peer === options.peer)
  if (options.json) terminal.json(routes)
  else if (routes.length === 0) terminal.print(`${status.node} announces no BGP routes`)
  else {
    const nameOf = displayNames(status.services)
    const rows = routes.map(route => [
      route.prefix,
      route.peer,
      paint(terminal, route.state === 'announced' ? 'green' : 'red', route.state),
      route.localPref === 0 ? '-' : String(route.localPref),
      route.communities.join(' ') || '-',
      abbreviate(route.services.map(nameOf)),
      abbreviate(route.also) || '-',
      route.error?.message ?? '',
    ])
    terminal.print(
      table(
        ['PREFIX', 'PEER', 'STATE', 'LOCAL PREF', 'COMMUNITIES', 'SERVICES', 'ALSO FROM', 'REASON'],
        rows,
      ),
    )
  }
  return routes.length > 0 && routes.every(({ state }) => state === 'announced') ? 0 : 1
}
