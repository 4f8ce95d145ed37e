import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

/** The state directory that systemd provides, or its default. */
export const stateFolder = (): string => process.env.STATE_DIRECTORY ?? '/var/lib/carillon'

/** Replaces a JSON file atomically. `flush` keeps a power failure from leaving an empty file. */
export async function writeStateFile(
  path: string,
  state: object,
  options: { readonly flush: boolean },
): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(`${path}.new`, `${JSON.stringify(state)}\n`, options)
  await rename(`${path}.new`, path)
}
