import { execPath } from 'node:process'
import { writeKeyFile } from '../../../test/support/lab/gossip-key.ts'
import { bin, keepalived, type Placement, vip } from '../speakers.ts'
import type { History } from './history.ts'

/** The keepalived settings that Carillon is compared with. The number is `advert_int`. */
export const rivals = ['keepalived 1', 'keepalived 0.1'] as const

/** All products, as the result tables name them. */
export const products = ['Carillon', ...rivals] as const

/** The name of a product. */
export type Product = (typeof products)[number]

/** Writes the configuration of a product into the host's folder. Returns the command line. */
export function prepare(product: Product, history: History, place: Placement): readonly string[] {
  if (product === 'Carillon') return prepareCarillon(history, place)
  const seconds = product === 'keepalived 1' ? 1 : 0.1
  return keepalived(seconds, { families: [4], preempts: !history.isSticky }).prepare(place)
}

/** The setup of docs/hosts/install.md as flags, and `--prefer` as the equivalent of keepalived's priorities. */
function prepareCarillon({ hosts, isSticky }: History, { name, others, folder }: Placement): string[] {
  const keyFile = writeKeyFile(folder)
  return [
    ...[execPath, bin, 'run', '--node', name, '--address', vip[4], '--gossip-key-file', keyFile],
    ...others.flatMap(({ address }) => ['--gossip-join', address]),
    ...['--prefer', `${vip[4]}=${hosts.join()}`],
    ...(isSticky ? ['--sticky'] : []),
  ]
}
