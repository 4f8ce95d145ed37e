// The announcers of docs/library/custom-announcers.md, against a hosting provider in memory.
import { sleep } from '@carillon/runtime/unstable'
import { type DefinedFactory, defineAnnouncer } from '@carillon/speaker'
import ts from 'typescript'
import { describe, expect, it } from 'vitest'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { embedded } from '../../support/simulator/site/programs.ts'
import { Site } from '../../support/simulator/site/site.ts'

const vip = '10.9.1.1'
const names = ['a', 'b', 'c']
const actionMs = 2000

/** Routes one IP. An action takes two seconds, and locks the IP meanwhile. */
class Provider {
  server: string | null = null
  /** The number of further actions to refuse with 429. */
  refusals = 0
  /** The accepted actions, such as `PUT b`. */
  readonly actions: string[] = []
  #isLocked = false
  readonly #site: Site
  readonly #reassigns: boolean

  constructor(site: Site, reassigns: boolean) {
    this.#site = site
    this.#reassigns = reassigns
  }

  readonly fetch = async (url: string, { method }: { method: string }) => {
    if (method === 'GET') return { ok: true, json: async () => ({ server: this.server }) }
    const status = await this.#act(method, url.slice(url.lastIndexOf('/') + 1))
    return { ok: status === 200, status }
  }

  async #act(method: string, server: string): Promise<number> {
    if (this.#isLocked) return 423
    if (this.refusals > 0) {
      this.refusals--
      return 429
    }
    if (method === 'PUT' && this.server !== null && !this.#reassigns) return 409

    this.actions.push(`${method} ${server}`)
    this.#isLocked = true
    await sleep(this.#site.clock, actionMs)
    this.server = method === 'PUT' ? server : null
    this.#isLocked = false
    return 200
  }
}

/** Evaluates the example below a heading, with the provider's `fetch`. */
function announcerBelow(heading: string, { fetch }: Provider): DefinedFactory<unknown> {
  const [source = ''] = snippets('docs/library/custom-announcers.md', heading, 'ts')
  const { outputText } = ts.transpileModule(source, { compilerOptions: { module: ts.ModuleKind.CommonJS } })
  const exports: { floatingIp?: DefinedFactory<unknown> } = {}
  new Function('exports', 'require', 'fetch', outputText)(exports, () => ({ defineAnnouncer }), fetch)
  return exports.floatingIp ?? expect.unreachable()
}

async function clusterWith(heading: string, { reassigns }: { reassigns: boolean }) {
  const site = new Site(1, async environment => {
    const instance = await embedded(environment, {
      announcers: [announcer],
      whenIsolated: 'silent',
    })
    instance.speaker.setAddresses([{ address: vip, preferredNodes: names }])
    return instance
  })
  const provider: Provider = new Provider(site, reassigns)
  const announcer = announcerBelow(heading, provider)
  await site.form(names, 15_000)
  expect(provider.server).toBe('a')
  provider.actions.length = 0

  const isServed = () => provider.server !== null && site.node(provider.server).machine.accepts(vip)
  return { site, provider, isServed }
}

describe('a provider that reassigns the IP', () => {
  it.each(['drain', 'close'] as const)(
    'fails no request in a %s, although one claim gets a 429',
    async step => {
      const { site, provider, isServed } = await clusterWith('Define an announcer', { reassigns: true })
      provider.refusals = 1
      void site.on('a').speaker[step]()

      let failedRequests = 0
      await site.run(15_000, () => {
        if (!isServed()) failedRequests++
      })
      expect(provider).toMatchObject({ refusals: 0, server: 'b' })
      expect(failedRequests).toBe(0)
    },
  )
})

describe('a provider that needs the IP unassigned first', () => {
  const form = () => clusterWith('A provider that needs the IP unassigned first', { reassigns: false })

  it('gets no action from the repeated claims of the owner', async () => {
    const { site, provider } = await form()
    await site.run(130_000)
    expect(provider).toMatchObject({ actions: [], server: 'a' })
  })

  it('moves the IP once in a drain', async () => {
    const { site, provider, isServed } = await form()
    await site.during(15_000, site.on('a').speaker.drain())
    expect(provider.actions).toEqual(['DELETE a', 'PUT b'])
    expect(isServed()).toBe(true)
  })

  it('moves the IP away from a crashed owner', async () => {
    const { site, provider, isServed } = await form()
    site.crash('a')
    await site.run(15_000)
    expect(provider.actions).toEqual(['DELETE a', 'PUT b'])
    expect(isServed()).toBe(true)
  })
})
