import { readFile } from 'node:fs/promises'
import type { Problem } from '@carillon/model'
import { type PasswordText, readPassword } from '@carillon/model/unstable'
import type { CarillonError } from '@carillon/runtime'
import { definedFields, sameMap, whyUnreadable } from '@carillon/runtime/unstable'
import { conflictError } from '../setting-error.ts'

export interface PasswordFile {
  readonly peer: string
  readonly path: string
}

/** The passwords of BGP peers, as read from their files. */
export interface Passwords {
  /** By BGPPeer name. If a file becomes unusable, its last password stays active. */
  readonly passwords: ReadonlyMap<string, string>
  /** Problems of the files; no message contains a password. */
  readonly problems: readonly Problem[]
}

const nothing: Passwords = { passwords: new Map(), problems: [] }

/** Splits `PEER=FILE`. */
export function splitPasswordFile(text: string): Partial<PasswordFile> {
  const [, peer, path] = /^([^=]+)=(.+)$/.exec(text) ?? []
  return definedFields({ peer, path })
}

/** Reads the passwords of BGP peers from a file each. Line breaks at the end are not part of the password. */
export class PasswordFiles {
  readonly #files: readonly PasswordFile[]
  readonly #setting: string
  #last: Passwords = nothing

  /**
   * Throws `USAGE`.
   *
   * @param given text has the form `PEER=FILE`
   * @param setting the flag or field, for messages
   */
  constructor(given: readonly (string | PasswordFile)[], setting = '--bgp-password-file') {
    this.#setting = setting
    const files = new Map<string, PasswordFile>()
    for (const each of given) {
      const { peer, path } = typeof each === 'string' ? splitPasswordFile(each) : each
      // The argument may be the password itself, so it is not shown.
      if (peer === undefined || path === undefined)
        throw this.#refused('expects PEER=FILE, such as tor-1=/etc/carillon/tor-1')
      if (files.has(peer)) throw this.#refused(`${peer}: there are two files for this peer: keep one`)
      files.set(peer, { peer, path })
    }
    this.#files = [...files.values()]
  }

  #refused(why: string): CarillonError {
    return conflictError(this.#setting, `${this.#setting} ${why}`)
  }

  get paths(): readonly string[] {
    return this.#files.map(({ path }) => path)
  }

  /** Reads the files for the first time. Throws `USAGE` for an unusable one. */
  async first(): Promise<Passwords> {
    const { problems } = await this.read()
    const problem = problems.find(({ severity }) => severity === 'error')
    if (problem) throw this.#refused(problem.message)
    return this.#last
  }

  /** Reads the files again; returns the same object if nothing has changed. */
  async read(): Promise<Passwords> {
    const last = this.#last
    const passwords = new Map<string, string>()
    const problems: Problem[] = []
    for (const { peer, path } of this.#files) {
      const { text, error } = await readPasswordFile(path)
      const password = text ?? last.passwords.get(peer)
      if (password !== undefined) passwords.set(peer, password)
      if (error !== undefined)
        problems.push({
          severity: 'error',
          kind: 'BGPPeer',
          name: peer,
          field: 'spec.password',
          message: `${path}: ${error}`,
          code: 'unreadableFile',
        })
    }
    const kept = sameMap(passwords, last.passwords)
    const sameProblems = JSON.stringify(problems) === JSON.stringify(last.problems)
    if (!kept || !sameProblems)
      this.#last = {
        passwords: kept ? last.passwords : passwords,
        problems: sameProblems ? last.problems : problems,
      }
    return this.#last
  }
}

/** The password in a file, or the reason why there is none. */
export async function readPasswordFile(
  path: string,
): Promise<PasswordText & { readonly isUnreadable?: true }> {
  try {
    const read = readPassword(await readFile(path))
    if (read.text === '') return { error: 'it is empty' }
    return read.error === undefined ? read : { error: `it ${read.error}` }
  } catch (error) {
    return { error: whyUnreadable(error), isUnreadable: true }
  }
}
