import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RankStore, StoredRanks } from '@carillon/core/unstable'
import type { Logger } from '@carillon/runtime'
import { isCount, isRecord } from '@carillon/runtime/unstable'
import { stateFolder, writeStateFile } from './state-folder.ts'

const isHost = (host: unknown): boolean =>
  isRecord(host) && typeof host.address === 'string' && typeof (host.via ?? '') === 'string'

function parseRanks(text: string): StoredRanks {
  const { anycast, owner, hosts } = JSON.parse(text)
  if (!isCount(anycast) || !isCount(owner)) throw new TypeError('anycast and owner must be whole numbers')
  if (!Array.isArray(hosts) || !hosts.every(isHost)) throw new TypeError('hosts must be a list of addresses')
  return { anycast, owner, hosts }
}

/** Stores the ranks of a host in `NODE.ranks.json` of the state directory. A host without `rankRoutes` writes nothing. */
export function openRankFile(node: string, log: Logger): RankStore {
  const path = join(stateFolder(), `${node}.ranks.json`)
  let written = Promise.resolve()
  let hasWarned = false

  async function save(ranks: StoredRanks): Promise<void> {
    try {
      await writeStateFile(path, ranks, { flush: true })
    } catch (error) {
      if (!hasWarned)
        log.warn(
          { err: error, path },
          'cannot store the route ranks; a restart of all speakers may change them',
        )
      hasWarned = true
    }
  }

  return {
    read() {
      try {
        return parseRanks(readFileSync(path, 'utf8'))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
          log.warn({ err: error, path }, 'cannot read the stored route ranks')
        return undefined
      }
    },
    write(ranks) {
      written = written.then(() => save(ranks))
    },
  }
}
