import { readFile } from 'node:fs/promises'

/** A listening TCP socket, and the user that has opened it. */
export interface Listener {
  readonly port: number
  readonly uid: number
  readonly inode: string
}

/** A row of /proc/net/tcp in state 0A, TCP_LISTEN. */
const listening = /^ *\d+: \w+:(\w+) \S+ 0A \S+ \S+ \S+ +(\d+) +\d+ (\d+)/gm

/** The listeners of this network namespace; none without /proc. */
export async function listeners(): Promise<readonly Listener[]> {
  const tables = ['tcp', 'tcp6'].map(name => readFile(`/proc/self/net/${name}`, 'utf8').catch(() => ''))
  const rows = (await Promise.all(tables)).join('\n').matchAll(listening)
  return Array.from(rows, ([, port = '', uid, inode = '']) => ({
    port: Number.parseInt(port, 16),
    uid: Number(uid),
    inode,
  }))
}
