import { readFile } from 'node:fs/promises'
import { ObjectSource, resourceTypes } from '@carillon/kubernetes'
import type { Clock, Logger } from '@carillon/runtime'
import type { Access } from './pod.ts'
import { secretFile } from './secret-file.ts'

/** Poll interval for the key in the mounted volume, in milliseconds. */
const pollMs = 1000

export interface GossipKeyOptions extends Access {
  /** Name of the Secret. */
  readonly name: string
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
  /** Called with a reason for /readyz while the key is missing, and with undefined once it is available. */
  readonly waiting: (message: string | undefined) => void
}

/**
 * Reads the gossip key from its mounted Secret, or from the API server while the volume is empty. The
 * controllers create the Secret at install time, and the kubelet takes up to 90 s to mount it.
 */
export function gossipKeyReader(options: GossipKeyOptions): (path: string) => Promise<Uint8Array> {
  let received: Uint8Array | undefined
  const mounted = async (path: string): Promise<Uint8Array | undefined> => {
    try {
      return await readFile(path)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
  }
  return async path => {
    const content = await mounted(path)
    if (content !== undefined) return content
    received ??= await firstKey(options, () => mounted(path))
    return received
  }
}

/** Resolves to the key from whichever has it first: the API server or the volume. */
async function firstKey(
  options: GossipKeyOptions,
  mounted: () => Promise<Uint8Array | undefined>,
): Promise<Uint8Array> {
  const { client, namespace, name, clock, random, log, waiting } = options
  const select = { namespace, fieldSelector: `metadata.name=${name}` }
  const source = new ObjectSource({ client, type: resourceTypes.secrets, select, clock, random, log })
  log.info({ secret: name }, 'waiting for a controller to create the gossip Secret')
  waiting(`waiting for a controller to create the gossip Secret ${name}`)
  let cancel = (): void => {}
  try {
    return await new Promise((resolve, reject) => {
      const checkSecret = (): void => {
        const [secret] = source.current()
        const data = (secret as { readonly data?: Readonly<Record<string, string>> } | undefined)?.data
        const key = data?.[secretFile]
        if (key !== undefined) resolve(Buffer.from(key, 'base64'))
      }
      const poll = (): void => {
        cancel = clock.after(pollMs, () => {
          mounted().then(content => (content === undefined ? poll() : resolve(content)), reject)
        })
      }
      source.events.on('objects:changed', checkSecret)
      // Without RBAC permission to read Secrets, the key still arrives through the volume.
      source.start().then(checkSecret, () => {})
      poll()
    })
  } finally {
    cancel()
    waiting(undefined)
    await source[Symbol.asyncDispose]()
  }
}
