import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** The fields that a test is about. */
export interface KubeconfigParts {
  readonly server?: string
  readonly cluster?: object
  readonly user?: object
}

/** A temporary folder for kubeconfigs and the files that they name. */
export class KubeconfigFolder implements Disposable {
  readonly path: string = mkdtempSync(join(tmpdir(), 'carillon-'))

  /** Writes a file and returns its path. */
  write(name: string, content: string | Uint8Array, mode = 0o600): string {
    const path = join(this.path, name)
    writeFileSync(path, content, { mode })
    return path
  }

  /** Writes a kubeconfig whose context `x` has the cluster `c`, the user `u` and the namespace `mine`. */
  config({ server = 'https://127.0.0.1:1', cluster, user = {} }: KubeconfigParts, name = 'config'): string {
    return this.write(
      name,
      JSON.stringify({
        clusters: [{ name: 'c', cluster: { server, ...cluster } }],
        users: [{ name: 'u', user }],
        contexts: [{ name: 'x', context: { cluster: 'c', user: 'u', namespace: 'mine' } }],
        'current-context': 'x',
      }),
    )
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true })
  }
}
