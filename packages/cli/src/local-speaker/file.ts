import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs'
import type { SpeakerProcess } from './process.ts'

type Identity = Pick<SpeakerProcess, 'pid' | 'uid' | 'gid' | 'groups'>

const maxBytes = 4 * 2 ** 20

/**
 * Reads a file that a speaker names, from the speaker's root or working directory and with its user's permissions. So a
 * process cannot make root read a file on its behalf. Throws the errors of the file system.
 */
export function readAsSpeaker(speaker: Identity, path: string): Buffer {
  const base = openSync(`/proc/${speaker.pid}/${path.startsWith('/') ? 'root' : 'cwd'}`, 'r')
  let file: number | undefined
  try {
    // Opening a FIFO would block.
    const flags = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY
    file = asUser(speaker, () => openSync(`/proc/self/fd/${base}/${path}`, flags))
    const stats = fstatSync(file)
    if (!stats.isFile() || stats.size > maxBytes) throw new Error('not a regular file of at most 4 MiB')
    // The files of /proc have no size, and those of /proc/self would describe this process.
    return stats.size === 0 ? Buffer.alloc(0) : readFileSync(file)
  } finally {
    closeSync(base)
    if (file !== undefined) closeSync(file)
  }
}

function asUser<T>({ uid, gid, groups }: Identity, action: () => T): T {
  const self = process as Required<NodeJS.Process>
  const own = { uid: self.geteuid(), gid: self.getegid(), groups: self.getgroups() }
  if (uid === own.uid) return action()
  self.setgroups(groups)
  try {
    self.setegid(gid)
    self.seteuid(uid)
    return action()
  } finally {
    self.seteuid(own.uid)
    self.setegid(own.gid)
    self.setgroups(own.groups)
  }
}
