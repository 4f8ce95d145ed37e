import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { env } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { execute } from '@carillon/cli/unstable'

/** Where Debian's golang-github-hashicorp-memberlist-dev puts the library. */
export const memberlistSource = '/usr/share/gocode/src/github.com/hashicorp/memberlist'

const folder = fileURLToPath(new URL('./memberlist-peer/', import.meta.url))
const cache = fileURLToPath(new URL('../../../node_modules/.cache/carillon/', import.meta.url))

let path: Promise<string> | undefined

/**
 * Path of the Go program in `memberlist-peer/`, built against Debian's memberlist. It is built anew only when
 * its source, the library or the compiler has changed.
 */
export function memberlistPeer(): Promise<string> {
  path ??= build()
  return path
}

async function build(): Promise<string> {
  const hash = createHash('sha256').update((await execute('go', ['version'])).stdout)
  for (const place of [folder, memberlistSource])
    for (const file of readdirSync(place).filter(name => name.endsWith('.go')))
      hash.update(file).update(readFileSync(join(place, file)))
  const program = join(cache, `memberlist-peer-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(program)) return program
  await mkdir(cache, { recursive: true })
  const settings = { GO111MODULE: 'off', GOPATH: '/usr/share/gocode', GOCACHE: join(cache, 'go') }
  const unfinished = `${program}.${process.pid}`
  await promisify(execFile)('go', ['build', '-o', unfinished, '.'], {
    cwd: folder,
    env: { ...env, ...settings },
    timeout: 600_000,
  })
  renameSync(unfinished, program)
  return program
}
