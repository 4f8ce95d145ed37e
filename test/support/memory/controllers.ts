import { RecordingLogger } from '@carillon/core/testing'
import type { AddressEntry, CreateSpeakerOptions } from '@carillon/speaker'
import { embedded } from '../simulator/site/programs.ts'
import { Router } from '../simulator/site/router.ts'
import { Site } from '../simulator/site/site.ts'

export const names = ['a', 'b', 'c']
export const routerAddress = '10.9.0.1'

/** Three programs with `createSpeaker` that have converged on a list with revision 1, and a router. */
export async function controllers(
  first: readonly AddressEntry[],
  options: (name: string) => CreateSpeakerOptions = () => ({}),
) {
  const log = new RecordingLogger()
  /** `node acquired key` and `node released key`, without repeats. */
  const events: string[] = []
  /** The list of a program that starts. */
  const store = { entries: first, revision: 1 }
  const site = new Site(1, async environment => {
    const { name } = environment
    const instance = await embedded(environment, { log, ...options(name) })
    instance.speaker.on('acquired', ({ key, again }) => again || events.push(`${name} acquired ${key}`))
    instance.speaker.on('released', ({ key }) => events.push(`${name} released ${key}`))
    instance.speaker.setAddresses(store.entries, { revision: store.revision })
    return instance
  })
  const router = new Router(site.addMachine('router'), site.clock)
  const client = site.addClient()
  await site.form(names, 5000)
  events.length = 0
  const speaker = (name: string) => site.on(name).speaker
  return {
    site,
    router,
    log,
    events,
    store,
    speaker,
    /** Passes the next revision to these nodes, and runs for a second. */
    async set(entries: readonly AddressEntry[], to = site.running) {
      Object.assign(store, { entries, revision: store.revision + 1 })
      for (const name of to) speaker(name).setAddresses(entries, { revision: store.revision })
      await site.run(1000)
    },
    /** The different states that the nodes report for a key. */
    states: (key: string, of = site.running) => [
      ...new Set(of.map(name => `${speaker(name).state(key)?.reason} ${speaker(name).state(key)?.owner}`)),
    ],
    /** The nodes that answer a request of the client. */
    async responders(address: string) {
      client.watch(address)
      client.resolve()
      await site.run(90)
      return client.claimants(address, 90)
    },
  }
}
