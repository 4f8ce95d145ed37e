import { canonicalAddress, type Endpoint } from '@carillon/runtime'
import { parseEndpoint } from './endpoint.ts'
import { repeatFlagHint } from './repeat-flag-hint.ts'
import { settingError } from './setting-error.ts'

/** A member to join, by its address or its name. */
interface JoinTarget {
  readonly host: string
  readonly port: number
}

/** `host`, `host:port` or `[address]:port`, after an optional `name/`. */
const form = /^(?:[^/\s]+\/)?(?:((?!\d+$)[^\s:,;/[\]]+)|\[([^\]]+)\])(?::(\d{1,5}))?$/

function parse(text: string): JoinTarget | undefined {
  const [all, name, address = '', port = '7946'] = form.exec(text) ?? []
  const host = name ?? canonicalAddress(address)
  const isValid = all !== undefined && host !== undefined && Number(port) >= 1 && Number(port) <= 65535
  return isValid ? { host, port: Number(port) } : undefined
}

/** Reads a member to join. Throws `USAGE`. */
function parseJoinTarget(flag: string, text: string): JoinTarget {
  const found = parse(text)
  if (found) return found
  const last = text.slice(text.indexOf('/') + 1)
  if (canonicalAddress(last) !== undefined) {
    const { address: host, port } = parseEndpoint(flag, last, 7946)
    return { host, port }
  }
  const advice =
    repeatFlagHint(flag, text, target => parse(target) !== undefined) ??
    'expected a host name or an address, such as node-b, 10.0.0.2:7946 or [fd00::2]:7946'
  throw settingError(flag, text, advice)
}

/** Validates join targets, so that mistakes are reported at startup. Throws `USAGE`. */
export function checkJoinTargets(flag: string, targets: readonly string[]): readonly string[] {
  for (const text of targets) parseJoinTarget(flag, text)
  return targets
}

/** Resolves join targets. `unknown` lists the names that do not resolve. Throws `USAGE`. */
export async function resolveJoinTargets(
  flag: string,
  targets: readonly string[],
  lookup: (name: string) => Promise<readonly string[]>,
): Promise<{ readonly found: readonly Endpoint[]; readonly unknown: readonly string[] }> {
  const unknown: string[] = []
  const found = await Promise.all(
    targets
      .map(text => parseJoinTarget(flag, text))
      .map(async ({ host, port }) => {
        const literal = canonicalAddress(host)
        const addresses = literal === undefined ? await lookup(host).catch(() => []) : [literal]
        if (addresses.length === 0) unknown.push(host)
        return addresses.map(address => ({ address, port }))
      }),
  )
  return { found: found.flat(), unknown }
}
