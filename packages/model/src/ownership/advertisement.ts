import type { Advertisement } from '../announcer.ts'
import type { VipEntry } from './vip-spec.ts'

/** An advertisement, with the key and data of a list's entry. */
export function advertisementOf<Options extends Advertisement['options']>(
  address: string,
  services: readonly string[],
  options: Options,
  entry: VipEntry | undefined,
): Advertisement & { readonly options: Options } {
  return entry
    ? { address, services, options, key: entry.key, data: entry.data }
    : { address, services, options }
}

/** Whether an advertisement has the key and data of this entry. */
export const hasEntry = ({ key, data }: Advertisement, entry: Partial<VipEntry> | undefined): boolean =>
  key === entry?.key && data === entry?.data
