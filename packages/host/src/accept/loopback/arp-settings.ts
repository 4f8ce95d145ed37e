import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { CarillonError } from '@carillon/runtime'
import type { ArpSettings, ArpSettingsFile } from '@carillon/runtime/unstable'
import { loopbackVipMetric, setLinkArp } from '@carillon/sockets/unstable'
import { usualGossipPort } from '../delivery-backend.ts'

const folder = '/proc/sys/net/ipv4/conf'

const advice =
  'set net.ipv4.conf.all.arp_ignore=1 and net.ipv4.conf.all.arp_announce=2 in /etc/sysctl.d, or let this process write them (CAP_NET_ADMIN)'

function settingsOf(link: string): ArpSettings {
  const value = (name: string): number => Number(readFileSync(`${folder}/${link}/${name}`, 'utf8'))
  return { ignore: value('arp_ignore'), announce: value('arp_announce') }
}

/** The kernel's ARP sysctls. */
export class KernelArpSettings implements ArpSettingsFile {
  /** Original and last written settings of each interface that was configured individually. */
  readonly #links = new Map<string, { readonly original: ArpSettings; readonly written: ArpSettings }>()

  read(): ArpSettings {
    return settingsOf('all')
  }

  async write(settings: ArpSettings): Promise<boolean> {
    const { ignore, announce } = settings
    const now = this.read()
    if (this.#links.size === 0 && now.ignore === ignore && now.announce === announce) return false
    try {
      try {
        writeFileSync(`${folder}/all/arp_ignore`, `${ignore}\n`)
        writeFileSync(`${folder}/all/arp_announce`, `${announce}\n`)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EROFS') throw error
        return await this.#writeEach(settings)
      }
      return true
    } catch (error) {
      throw new CarillonError(
        'HOST_REFUSES',
        `the kernel would answer ARP for addresses of other hosts (${(error as Error).message}): ${advice}`,
        {},
        { cause: error },
      )
    }
  }

  /**
   * Fallback for a read-only /proc/sys, as in an unprivileged container: configures each interface by
   * netlink. The kernel uses the maximum of an interface's setting and the `all` setting.
   */
  async #writeEach(settings: ArpSettings): Promise<boolean> {
    const all = this.read()
    const needed = {
      ignore: settings.ignore > all.ignore ? settings.ignore : 0,
      announce: settings.announce > all.announce ? settings.announce : 0,
    }
    let isNew = false
    for (const link of readdirSync(folder)) {
      if (['all', 'default', 'lo'].includes(link)) continue
      try {
        if (await this.#writeTo(link, needed)) isNew = true
      } catch (error) {
        // Ignore an interface that was deleted meanwhile, such as a Pod's veth.
        if (existsSync(`${folder}/${link}`)) throw error
      }
    }
    return isNew
  }

  async #writeTo(link: string, { ignore, announce }: ArpSettings): Promise<boolean> {
    const now = settingsOf(link)
    const known = this.#links.get(link)
    const original = known ? settingsToRestore(known.original, known.written, now) : now
    const written = {
      ignore: Math.max(original.ignore, ignore),
      announce: Math.max(original.announce, announce),
    }
    const isSet = now.ignore === written.ignore && now.announce === written.announce
    if (known || !isSet) this.#links.set(link, { original, written })
    if (isSet) return false
    await setLinkArp({ link, ...written })
    return true
  }
}

/** Raises the settings to strict ARP, so that the kernel leaves ARP for addresses on lo to Carillon. */
export const strict = ({ ignore, announce }: ArpSettings): ArpSettings => ({
  ignore: Math.max(ignore, 1),
  announce: Math.max(announce, 2),
})

/**
 * The settings to restore on exit. A current value that differs from the one that Carillon wrote was set by another program,
 * and replaces the original value.
 */
export const settingsToRestore = (
  original: ArpSettings,
  written: ArpSettings,
  current: ArpSettings,
): ArpSettings => ({
  ignore: current.ignore === written.ignore ? original.ignore : current.ignore,
  announce: current.announce === written.announce ? original.announce : current.announce,
})

/** Data encoded in the metric of an address on lo: the speaker that added it, and the original ARP settings. */
export interface Mark {
  /** The speaker's gossip port, which is unique on a host; 0 for the default port. */
  readonly port: number
  readonly before: ArpSettings
}

/** The value of `Mark.port` for a gossip port. */
export const markedPort = (gossipPort: number): number => (gossipPort === usualGossipPort ? 0 : gossipPort)

/** Encodes a mark as 747200 + port × 100 + one digit per setting. The settings thus survive a crash. */
export const encodeMark = ({ port, before: { ignore, announce } }: Mark): number =>
  loopbackVipMetric + port * 100 + ignore * 10 + announce

/** Decodes a metric. Undefined if it is outside Carillon's range. */
export function decodeMark(metric: number): Mark | undefined {
  const rest = metric - loopbackVipMetric
  const port = Math.floor(rest / 100)
  if (port < 0 || port > 65_535) return undefined
  return { port, before: { ignore: Math.floor((rest % 100) / 10), announce: rest % 10 } }
}
