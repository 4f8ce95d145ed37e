import { checkPort } from './port.ts'

/**
 * The wildcard address of this host: `::`, which accepts IPv4 as well, or `0.0.0.0` without IPv6.
 *
 * @param listening tries to listen at an address; tests replace it
 */
export async function anyAddress(
  listening: (address: string) => Promise<void> = address => checkPort({ address, port: 0 }),
): Promise<'::' | '0.0.0.0'> {
  try {
    await listening('::')
    return '::'
  } catch {
    return '0.0.0.0'
  }
}
