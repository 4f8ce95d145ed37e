import { readdir, readlink } from 'node:fs/promises'
import { isOurs } from '../doctor/gossip.ts'
import { fileText } from '../doctor/probe/proc.ts'
import { listeners } from './listeners.ts'

/** A process of `carillon run` or `carillon speaker`. Any local user can start a process that looks like one. */
export interface SpeakerProcess {
  readonly pid: number
  readonly uid: number
  readonly gid: number
  readonly groups: readonly number[]
  readonly command: 'run' | 'speaker'
  /** The arguments after the command. */
  readonly words: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The TCP ports on which this process listens, and no other. */
  readonly ports: readonly number[]
}

/** The speakers that listen in this network namespace. Only root sees those of other users. */
export async function speakerProcesses(): Promise<readonly SpeakerProcess[]> {
  const found: SpeakerProcess[] = []
  for (const name of await readdir('/proc').catch(() => [])) {
    const speaker = /^\d+$/.test(name) ? await inspect(Number(name)) : undefined
    if (speaker?.ports.length) found.push(speaker)
  }
  return found
}

async function inspect(pid: number): Promise<SpeakerProcess | undefined> {
  const read = async (name: string): Promise<string> => (await fileText(`/proc/${pid}/${name}`)) ?? ''
  const words = (await read('cmdline')).split('\0').slice(0, -1)
  const at = words.findIndex(word => word === 'run' || word === 'speaker')
  if (at < 0 || !isOurs(words.slice(0, at).join(' '))) return undefined
  const status = await read('status')
  const ids = (field: string): readonly number[] =>
    new RegExp(`^${field}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g)?.map(Number) ?? []
  const [uid] = ids('Uid')
  const [gid] = ids('Gid')
  if (uid === undefined || gid === undefined) return undefined
  const fds = await readdir(`/proc/${pid}/fd`).catch(() => [])
  const open = new Set(await Promise.all(fds.map(fd => readlink(`/proc/${pid}/fd/${fd}`).catch(() => ''))))
  const all = await listeners()
  // A setuid program has the arguments and sockets of its caller, so the socket's user must match too.
  const foreign = all.filter(socket => socket.uid !== uid || !open.has(`socket:[${socket.inode}]`))
  return {
    pid,
    uid,
    gid,
    groups: ids('Groups'),
    command: words[at] === 'run' ? 'run' : 'speaker',
    words: words.slice(at + 1),
    env: Object.fromEntries((await read('environ')).split('\0').map(entry => entry.split(/=(.*)/s, 2))),
    ports: all.map(({ port }) => port).filter(port => !foreign.some(socket => socket.port === port)),
  }
}
