import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '@carillon/runtime'
import { stateFolder, writeStateFile } from './state-folder.ts'

/** For each leased VIP, the token of the term to which the connections of this host belong. A missing token only resets them. */
export interface TermStore {
  keys(): Iterable<string>
  get(address: string): number | undefined
  set(address: string, token: number | undefined): void
}

function readTokens(path: string): Map<string, number> {
  try {
    const entries = Object.entries(JSON.parse(readFileSync(path, 'utf8')).tokens)
    return new Map(entries.filter((entry): entry is [string, number] => typeof entry[1] === 'number'))
  } catch {
    return new Map()
  }
}

/** Stores the tokens in `NODE.terms.json` of the state directory. It needs no flush, because no connection survives a power failure. */
export function openTermFile(node: string, log: Logger): TermStore {
  const path = join(stateFolder(), `${node}.terms.json`)
  const tokens = readTokens(path)
  let writes = Promise.resolve()
  // A busy disk must not delay the renewals of a lease.
  const write = (): Promise<void> =>
    writeStateFile(path, { tokens: Object.fromEntries(tokens) }, { flush: false })
  const warn = (err: unknown): void =>
    log.warn({ err, path }, 'cannot store the term; a restart may reset the connections of the leased VIP')
  return {
    keys: () => tokens.keys(),
    get: address => tokens.get(address),
    set(address, token) {
      if (token === undefined) tokens.delete(address)
      else tokens.set(address, token)
      writes = writes.then(write).catch(warn)
    },
  }
}
