import { readdir, readFile, readlink } from 'node:fs/promises'
import { readSocketTable } from '@carillon/host/unstable'
import { redactUrlsIn } from '@carillon/runtime/unstable'

/** Content of a file in /proc or /sys; undefined if it is missing or unreadable. */
export async function fileText(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch {
    return undefined
  }
}

/** The number in a file. */
export async function fileNumber(path: string): Promise<number | undefined> {
  const text = (await fileText(path))?.trim()
  return text === undefined || !/^-?\d+$/.test(text) ? undefined : Number(text)
}

/** Bits of the effective capabilities of this process. */
export async function effectiveCapabilities(): Promise<bigint | undefined> {
  const found = /^CapEff:\s*([0-9a-f]+)$/m.exec((await fileText('/proc/self/status')) ?? '')
  return found ? BigInt(`0x${found[1]}`) : undefined
}

/**
 * The process with a socket on a port, if it is visible; the first of several.
 *
 * @param from `outside`: only sockets that other hosts reach
 */
export async function holderOf(
  protocol: 'udp' | 'tcp',
  port: number,
  from: 'anywhere' | 'outside' = 'anywhere',
): Promise<{ readonly pid: number; readonly command: string } | undefined> {
  const inodes = new Set<string>()
  for (const table of [protocol, `${protocol}6`])
    for (const inode of inodesOf((await fileText(`/proc/self/net/${table}`)) ?? '', port, from))
      inodes.add(inode)
  if (inodes.size === 0) return undefined
  for (const pid of await readdir('/proc').catch(() => [])) {
    if (!/^\d+$/.test(pid)) continue
    for (const fd of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')
      const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1]
      if (inode === undefined || !inodes.has(inode)) continue
      const words = ((await fileText(`/proc/${pid}/cmdline`)) ?? '').split('\0').filter(word => word !== '')
      return { pid: Number(pid), command: redactUrlsIn(words.slice(0, 3).join(' ')).slice(0, 120) }
    }
  }
  return undefined
}

/** 127.0.0.0/8, its IPv4-mapped form, and ::1, as /proc/net prints them (host byte order). */
const isLoopback = /^(?:(?:0{16}F{4}0{4})?[0-9A-F]{6}7F|0{24}01000000)$/

/** Inodes of the unconnected sockets on a port, from a table of /proc/net. */
export function inodesOf(
  table: string,
  port: number,
  from: 'anywhere' | 'outside' = 'anywhere',
): readonly string[] {
  return readSocketTable(table)
    .filter(socket => socket.port === port && !socket.isConnected)
    .filter(({ address }) => from === 'anywhere' || !isLoopback.test(address))
    .map(({ inode }) => inode)
}
