// Embedded speakers on a simulated clock, whose announcer does nothing: all their work is that of the main thread.
import { EventEmitter } from '@carillon/core'

/** @typedef {typeof import('@carillon/core/testing') & Pick<typeof import('@carillon/speaker'), 'createSpeaker'>} Library */

const nothing = () => {}
const log = { trace: nothing, debug: nothing, info: nothing, warn: nothing, error: nothing, child: () => log }

/** @returns {import('@carillon/core').Announcer} */
function idleAnnouncer() {
  /** @type {readonly import('@carillon/core').AnnouncementStatus[]} */
  let statuses = []
  return {
    name: 'none',
    speakers: 'one',
    families: [4, 6],
    events: new EventEmitter(),
    start: async () => {},
    announce(desired) {
      statuses = desired.map(({ address }) => ({ address, state: 'announced', via: [] }))
    },
    status: () => statuses,
    [Symbol.asyncDispose]: async () => {},
  }
}

/**
 * @param {Library | ((node: number) => Library)} libraryOf a version of the library, or that of each node
 * @param {number} count
 */
export async function startCluster(libraryOf, count) {
  const versionOf = typeof libraryOf === 'function' ? libraryOf : () => libraryOf
  const { FakeClock, MemoryNetwork, seededRandom } = versionOf(1)
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) })
  const speakers = []
  for (let i = 1; i <= count; i++) {
    const name = `node-${i}`
    const speaker = await versionOf(i).createSpeaker({
      name,
      clock,
      log,
      network: network.host(name, `10.77.0.${i}`),
      random: seededRandom(i),
      peers: ['10.77.0.1'],
      announcers: [idleAnnouncer],
      accept: false,
    })
    speaker.setAddresses([])
    speakers.push(speaker)
  }
  await clock.run(5000)
  return { clock, network, speakers }
}

/** @param {number} i */
const ipv4 = i => `10.${78 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`
const isHealthy = () => true

/** @type {Record<string, (i: number) => object>} */
const shapes = {
  plain: () => ({}),
  preferred: i => ({ preferredNodes: [`node-${1 + (i % 3)}`] }),
  selector: i => ({
    nodeSelector: { matchExpressions: [{ key: 'team', operator: 'NotIn', values: [`team-${i}`] }] },
  }),
  health: () => ({ healthCheck: isHealthy }),
}

/**
 * @param {number} length the number of addresses. A `dual` list has two in each entry.
 * @returns {readonly (import('@carillon/speaker').AddressEntry & { key: string })[]}
 */
export function listOf(length, shape = 'plain') {
  if (shape === 'dual')
    return Array.from({ length: Math.ceil(length / 2) }, (_, i) => ({
      key: `vip-${i}`,
      addresses: [ipv4(i), `fd78::${(i + 1).toString(16)}`],
    }))
  return Array.from({ length }, (_, i) => ({ key: `vip-${i}`, address: ipv4(i), ...shapes[shape](i) }))
}
