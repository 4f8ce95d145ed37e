import { listed } from '@carillon/runtime/unstable'

/** A VIP that changes its owner. At least one of `from` and `to` is set. */
export interface VipMove {
  readonly address: string
  readonly from: string | undefined
  readonly to: string | undefined
  readonly cause: string | undefined
}

/** A log line about VIPs. The text formats recognize it by the field `vips`. */
export interface MoveLine {
  readonly message: string
  readonly fields: { readonly vips: readonly string[]; readonly count: number }
}

/** Above this many lines for one plan, different moves share a line. */
const maxLines = 8

/** Maximum number of VIPs, nodes or causes listed in a line. */
const maxListed = 5

const isSameKind = (a: VipMove, b: VipMove): boolean => !a.from === !b.from && !a.to === !b.to

/** Words the moves of one plan. Every VIP is counted in one of at most `maxLines` lines. */
export function moveLines(moves: readonly VipMove[]): readonly MoveLine[] {
  let groups = grouped(moves, (a, b) => a.to === b.to && a.from === b.from && a.cause === b.cause)
  groups ??= grouped(moves, (a, b) => isSameKind(a, b) && a.cause === b.cause)
  groups ??= grouped(moves, isSameKind)
  return groups?.map(lineOf) ?? []
}

/** Undefined if there are more than `maxLines` groups. */
function grouped(moves: readonly VipMove[], isAlike: typeof isSameKind): VipMove[][] | undefined {
  const groups: [VipMove, ...VipMove[]][] = []
  for (const move of moves) {
    const group = groups.find(members => isAlike(members[0], move))
    if (group) group.push(move)
    else groups.push([move])
    if (groups.length > maxLines) return undefined
  }
  return groups
}

function lineOf(moves: readonly VipMove[]): MoveLine {
  const [from, to, cause] = (['from', 'to', 'cause'] as const).map(field => {
    const values = [...new Set(moves.map(move => move[field]))].filter(value => value !== undefined)
    return listed(values, maxListed)
  })
  const addresses = moves.map(({ address }) => address)
  const loss = to ? `moved from ${from} to ${to}` : `released by ${from}, with no new owner`
  const action = from ? loss : `assigned to ${to}`
  const fields = { ...(from && { from }), ...(to && { to }), ...(cause && { cause }) }
  return vipLine(addresses, cause ? `${action}: ${cause}` : action, fields)
}

/** A line that begins with the VIPs, or with their number and the first few. */
export function vipLine(addresses: readonly string[], predicate: string, fields: object = {}): MoveLine {
  const count = addresses.length
  const names = listed(addresses, maxListed)
  return {
    message: `${count > maxListed ? `${count} VIPs (${names})` : names} ${predicate}`,
    fields: { vips: addresses.slice(0, maxListed), count, ...fields },
  }
}
