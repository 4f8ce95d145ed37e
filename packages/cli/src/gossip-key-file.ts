import { statSync } from 'node:fs'
import { KeyFile, Keyring } from '@carillon/gossip'
import { CarillonError } from '@carillon/runtime'

/** A pipe can be read only once, so a check must leave it to the speaker. */
export function isPipe(path: string): boolean {
  try {
    return statSync(path).isFIFO()
  } catch {
    // The reader of the file reports the cause.
    return false
  }
}

/** Reads a key file once. Returns the error with which a member would refuse it: `BAD_KEY` or `KEY_FILE_UNREADABLE`. */
export async function keyFileError(
  path: string,
  format: 'keys' | 'metallb' = 'metallb',
): Promise<CarillonError | undefined> {
  try {
    const file = await KeyFile.open({ path, keyring: new Keyring(), format })
    await file.close()
    return undefined
  } catch (error) {
    if (error instanceof CarillonError) return error
    throw error
  }
}
