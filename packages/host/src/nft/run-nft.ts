import { spawn } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { release, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CarillonError } from '@carillon/runtime'
import { markUnreadableMatches } from '../accept/forward/iptables-matches.ts'
import { nftError, nftStartError } from './nft-error.ts'

/** Runs `nft -f -` with this input, and resolves to its output. */
export type RunNft = (input: string) => Promise<string>

/** Runs `nft` on a file, or on `input` if the file is `-`. */
function run(file: string, input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('nft', ['-f', file], { stdio: 'pipe' })
    let printed = ''
    let stderr = ''
    child.stdout.on('data', (chunk: Buffer) => {
      printed += chunk.toString()
    })
    child.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString()
    })
    child.once('error', error => reject(nftStartError(error)))
    child.once('close', (code, signal) => {
      if (code === 0) resolve(markUnreadableMatches(printed, stderr))
      else reject(nftError(stderr.trim() || `it exited with ${code ?? signal}`, release()))
    })
    child.stdin.on('error', () => {})
    child.stdin.end(input)
  })
}

/** Runs `nft` with this input, and resolves to its output. */
export async function runNft(input: string): Promise<string> {
  try {
    return await run('-', input)
  } catch (error) {
    // Node passes stdin as a socket, which nft before 1.0 cannot open as /dev/stdin.
    if (!(error as CarillonError).message.includes('Could not open file')) throw error
    const folder = await mkdtemp(join(tmpdir(), 'carillon-'))
    try {
      await writeFile(join(folder, 'rules'), input, { mode: 0o600 })
      return await run(join(folder, 'rules'))
    } finally {
      await rm(folder, { recursive: true })
    }
  }
}
