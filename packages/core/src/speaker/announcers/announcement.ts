import type { Advertisement, AnnouncementStatus, Plan, Protocol } from '@carillon/model'
import { isForThisNode, roleOf } from '@carillon/model/unstable'
import { familyOf, formatAddress, maskAddress, parseAddress } from '@carillon/runtime'
import type { AnnouncerRunner } from './announcer-runner.ts'

/** Strips `/32` or `/128` from a host route. */
export function withoutHostPrefix(address: string): string {
  if (!address.includes('/')) return address
  return address.replace(address.includes(':') ? /\/128$/ : /\/32$/, '')
}

/** Returns the Service IPs that an advertisement covers: a single address, or all IPs within an aggregated prefix. */
export function addressesBehind({ address, services }: Advertisement, plan: Plan | undefined): string[] {
  if (!address.includes('/')) return [address]
  const [first = '', length] = address.split('/')
  if (length === (familyOf(first) === 4 ? '32' : '128')) return [first]
  const isInside = (candidate: string): boolean =>
    familyOf(candidate) === familyOf(first) &&
    formatAddress(maskAddress(parseAddress(candidate), Number(length))) === first
  return [...new Set(services.flatMap(key => plan?.services.get(key)?.addresses ?? []).filter(isInside))]
}

/** An advertisement with the state that its announcer reports. */
export interface Announcement {
  readonly advertisement: Advertisement
  /** The name of the announcer. */
  readonly announcer?: string
  readonly status: AnnouncementStatus
}

/** The announcements of a runner at one moment. */
class RunnerAnnouncements {
  readonly #runner: AnnouncerRunner
  readonly #statusOf: (address: string) => AnnouncementStatus | undefined

  constructor(runner: AnnouncerRunner) {
    this.#runner = runner
    this.#statusOf = runner.statusFinder()
  }

  all(): readonly Announcement[] {
    return this.#runner.desired.map(each => this.#for(each)).filter(found => found !== undefined)
  }

  /** @param address an address or prefix */
  of(address: string): Announcement | undefined {
    const advertisement = this.#runner.desired[this.#runner.indexOf(address)]
    return advertisement && this.#for(advertisement)
  }

  #for(advertisement: Advertisement): Announcement | undefined {
    const status = this.#statusOf(advertisement.address)
    // A VRRP backup may already have taken over an address that it is not elected for.
    if (!status || (status.state !== 'announced' && !isForThisNode(advertisement))) return undefined
    return { advertisement, status, announcer: this.#runner.announcer.name }
  }
}

const readersOf = (runners: readonly AnnouncerRunner[], protocol: Protocol): readonly RunnerAnnouncements[] =>
  runners
    .filter(({ announcer }) => roleOf(announcer).advertises === protocol)
    .map(runner => new RunnerAnnouncements(runner))

/** Returns the advertisements of one protocol with their states. Omits an announcer whose `status` throws. */
export const announcementsOf = (
  runners: readonly AnnouncerRunner[],
  protocol: Protocol,
): readonly Announcement[] => readersOf(runners, protocol).flatMap(reader => reader.all())

/** Returns a function that finds the part of `announcementsOf` for one address or prefix. Use it before the announcers change again. */
export function announcementFinder(
  runners: readonly AnnouncerRunner[],
  protocol: Protocol,
): (address: string) => readonly Announcement[] {
  const readers = readersOf(runners, protocol)
  return address => readers.map(reader => reader.of(address)).filter(found => found !== undefined)
}
