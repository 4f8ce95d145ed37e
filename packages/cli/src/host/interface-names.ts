// Replaces alternative interface names, because the speaker knows only primary names.
import { definedFields } from '@carillon/runtime/unstable'
import { primaryInterfaceName } from '@carillon/sockets/unstable'
import type { RunOptions } from '../command-line/flags/run.ts'
import type { HostSettings, HostVip } from './settings.ts'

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

/** The interfaces of `--address` are sorted when it is read, so their names are replaced before that. */
export async function withPrimaryZones(flags: RunOptions): Promise<RunOptions> {
  const address = flags.address && (await Promise.all(flags.address.map(withPrimaryZone)))
  const interfaces = flags.interface && (await primaryNames(flags.interface))
  return { ...flags, ...definedFields({ address, interface: interfaces }) }
}

const withPrimaryInterfaces = async (vip: HostVip): Promise<HostVip> => ({
  ...vip,
  interfaces: vip.interfaces && (await primaryNames(vip.interfaces)),
  trackInterfaces: vip.trackInterfaces && (await primaryNames(vip.trackInterfaces)),
})

export async function withPrimaryNames(settings: HostSettings): Promise<HostSettings> {
  const { values, vips } = settings
  const trackInterface = values.trackInterface && (await primaryNames(values.trackInterface))
  return {
    ...settings,
    values: { ...values, ...definedFields({ trackInterface }) },
    vips: vips && (await Promise.all(vips.map(withPrimaryInterfaces))),
  }
}
