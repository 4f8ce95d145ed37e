import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The gossip key of all labs of this process: 32 bytes in base64, which serf accepts too. */
export const gossipKey: string = randomBytes(32).toString('base64')

/** Writes `gossipKey` to a file in a folder, readable only by its owner. Returns the path. */
export function writeKeyFile(folder: string): string {
  const path = join(folder, 'lab.key')
  writeFileSync(path, `${gossipKey}\n`, { mode: 0o600 })
  return path
}

/** The environment of a process that may gossip without a key. Only for tests whose subject is the missing key. */
export const insecureEnv = (env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv => ({
  ...env,
  CARILLON_GOSSIP_INSECURE: '1',
})
