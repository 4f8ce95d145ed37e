import { readFile } from 'node:fs/promises'
import { CarillonError } from '@carillon/runtime'
import { type Check, defaultTiming } from './check.ts'

const periodSeconds = 0.2

/** The reads in progress, by interface. Thousands of entries may track one interface, and share a read if they overlap. */
const reads = new Map<string, Promise<string | undefined>>()

function carrierFailure(name: string): Promise<string | undefined> {
  const read = reads.get(name) ?? readCarrier(name).finally(() => reads.delete(name))
  reads.set(name, read)
  return read
}

const readCarrier = (name: string): Promise<string | undefined> =>
  readFile(`/sys/class/net/${name}/carrier`, 'utf8').then(
    text => (Number(text) === 1 ? undefined : `interface ${name} has no carrier`),
    ({ code }) => `interface ${name} is ${code === 'ENOENT' ? 'missing' : 'down'}`,
  )

/** The health check of `--track-interface`, which fails while the interface has no carrier. Throws `USAGE`. */
export function trackInterface(
  name: string,
  refuse = (why: string): CarillonError => new CarillonError('USAGE', `--track-interface ${name}: ${why}`),
): Check {
  if (!/^[^\s/,:]{1,15}$/.test(name)) throw refuse('expected one interface, such as eth2')
  return { ...defaultTiming(1), periodSeconds, hasOwnTiming: true, ask: () => carrierFailure(name) }
}
