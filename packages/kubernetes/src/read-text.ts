import { readFile } from 'node:fs/promises'
import { CarillonError } from '@carillon/runtime'
import { whyUnreadable } from '@carillon/runtime/unstable'
import type { codes } from './codes.ts'

/** Reads a text file, or rejects with `code`. Errors do not contain the file's content. */
export async function readText(path: string, code: keyof typeof codes): Promise<string> {
  try {
    return await readFile(path, 'utf8')
  } catch (cause) {
    const errno = (cause as NodeJS.ErrnoException).code
    throw new CarillonError(code, `cannot read ${path}: ${whyUnreadable(cause)}`, { path, errno }, { cause })
  }
}
