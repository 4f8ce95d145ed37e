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

const kindOf = ({ from, to }: VipMove): string => `${from === undefined} ${to === undefined}`

/** Words the moves of one plan. Every VIP is counted in one of at most `maxLines` lines. */
export function moveLines(moves: readonly VipMove[]): readonly MoveLine[] {
  let groups = grouped(moves, ({ from = '', to = '', cause }) => `${from} ${to} ${cause}`)
  groups ??= grouped(moves, move => `${kindOf(move)} ${move.cause}`)
  groups ??= grouped(moves, kindOf)
  return groups?.map(lineOf) ?? []
}

/** Undefined if there are more than `maxLines` groups. */
function grouped(moves: readonly VipMove[], keyOf: (move: VipMove) => string): VipMove[][] | undefined {
  const groups = new Map<string, VipMove[]>()
  for (const move of moves) {
    const key = keyOf(move)
    const group = groups.get(key)
    if (group) group.push(move)
    else if (groups.set(key, [move]).size > maxLines) return undefined
  }
  return [...groups.values()]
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
