import { definedFields } from '@carillon/runtime/unstable'
import { primaryInterfaceName } from '@carillon/sockets/unstable'
import type { RunOptions } from './command-line/flags/run.ts'

type InterfaceFlags = Pick<RunOptions, 'address' | 'interface' | 'trackInterface'>

/** An unknown name stays as it is: the interface may appear later, and `--print-manifests` also runs without netlink. */
async function primaryName(name: string): Promise<string> {
  const primary = await primaryInterfaceName(name).catch(() => undefined)
  return primary ?? name
}

async function withPrimaryZone(address: string): Promise<string> {
  const [zone, name] = /%([^/]+)/.exec(address) ?? []
  if (zone === undefined || name === undefined) return address
  const primary = await primaryName(name)
  return address.replace(zone, () => `%${primary}`)
}

/** Replaces alternative interface names in the flags of `carillon run`, because the speaker knows only primary names. */
export async function withPrimaryNames<Options extends InterfaceFlags>(options: Options): Promise<Options> {
  const { address, interface: interfaces, trackInterface } = options
  const resolved: InterfaceFlags = definedFields({
    address: address && (await Promise.all(address.map(withPrimaryZone))),
    interface: interfaces && (await Promise.all(interfaces.map(primaryName))),
    trackInterface: trackInterface && (await Promise.all(trackInterface.map(primaryName))),
  })
  return { ...options, ...resolved }
}
