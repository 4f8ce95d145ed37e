import { readFile } from 'node:fs/promises'
import { CarillonError } from '@carillon/runtime'
import { type Check, defaultTiming } from './check.ts'

const periodSeconds = 0.2

/** The health check of `--track-interface`, which fails while the interface has no carrier. Throws `USAGE`. */
export function trackInterface(
  name: string,
  refuse = (why: string): CarillonError => new CarillonError('USAGE', `--track-interface ${name}: ${why}`),
): Check {
  if (!/^[^\s/,:]{1,15}$/.test(name)) throw refuse('expected one interface, such as eth2')
  const ask = (): Promise<string | undefined> =>
    readFile(`/sys/class/net/${name}/carrier`, 'utf8').then(
      text => (Number(text) === 1 ? undefined : `interface ${name} has no carrier`),
      ({ code }) => `interface ${name} is ${code === 'ENOENT' ? 'missing' : 'down'}`,
    )
  return { ...defaultTiming(1), periodSeconds, hasOwnTiming: true, ask }
}
