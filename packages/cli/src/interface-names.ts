import { definedFields } from '@carillon/runtime/unstable'
import { primaryInterfaceName } from '@carillon/sockets/unstable'
import type { ConfigVip } from './config/config-vips.ts'
import type { HostOptions } from './run-settings.ts'

type InterfaceFlags = Pick<HostOptions, 'address' | 'interface' | 'trackInterface' | 'file'>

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

const primaryNames = (names: readonly string[]): Promise<readonly string[]> =>
  Promise.all(names.map(primaryName))

const withPrimaryInterfaces = async (vip: ConfigVip): Promise<ConfigVip> => ({
  ...vip,
  interfaces: vip.interfaces && (await primaryNames(vip.interfaces)),
  trackedInterfaces: await primaryNames(vip.trackedInterfaces),
})

/** Replaces alternative interface names in the flags of `carillon run`, because the speaker knows only primary names. */
export async function withPrimaryNames<Options extends InterfaceFlags>(options: Options): Promise<Options> {
  const { address, interface: interfaces, trackInterface, file } = options
  const resolved: InterfaceFlags = definedFields({
    address: address && (await Promise.all(address.map(withPrimaryZone))),
    interface: interfaces && (await primaryNames(interfaces)),
    trackInterface: trackInterface && (await primaryNames(trackInterface)),
    file: file?.vips && { ...file, vips: await Promise.all(file.vips.map(withPrimaryInterfaces)) },
  })
  return { ...options, ...resolved }
}
