import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '@carillon/runtime'
import { isRecord } from '@carillon/runtime/unstable'
import { stateFolder, writeStateFile } from '../state-folder.ts'
import type { Role, RoleStore } from './role-log.ts'

const isRole = (value: unknown): value is Role =>
  isRecord(value) && typeof value.address === 'string' && typeof value.service === 'string'

function readRoles(path: string, log: Logger): readonly Role[] {
  try {
    return JSON.parse(readFileSync(path, 'utf8')).roles.filter(isRole)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn({ err: error, path }, 'cannot read the stored roles')
    return []
  }
}

/** Stores the roles of a host in `NODE.roles.json` of the state directory. A host without hooks writes nothing. */
export function openRoleFile(node: string, log: Logger): RoleStore {
  const path = join(stateFolder(), `${node}.roles.json`)
  return {
    earlier: readRoles(path, log),
    write: roles => writeStateFile(path, { roles }, { flush: true }),
  }
}
