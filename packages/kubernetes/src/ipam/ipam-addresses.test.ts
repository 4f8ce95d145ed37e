import { CarillonError } from '@carillon/runtime'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { IpamCluster } from '../test-support/ipam/ipam-cluster.ts'
import type { Ipam } from './ipam.ts'

const minute = 60_000

/** A user's own implementation of `Ipam`, with only the required methods and arguments. */
class MemoryIpam implements Ipam {
  readonly records = new Map<string, string>()
  isDown = false
  /** Requests have their effect, but the responses are lost. */
  losesResponses = false
  size = 4
  requests = 0

  #answer(): void {
    this.requests++
    if (this.isDown) throw new CarillonError('IPAM_UNAVAILABLE', 'it is down')
  }

  #done(): void {
    if (this.losesResponses) throw new CarillonError('IPAM_UNAVAILABLE', 'its answer is lost')
  }

  async list(cluster: string): Promise<ReadonlyMap<string, string>> {
    this.#answer()
    return new Map([...this.records].filter(([, name]) => name.endsWith(`.${cluster}`)))
  }

  async take(name: string, [block = '']: readonly string[]): Promise<string> {
    this.#answer()
    for (let i = 0; i < this.size; i++) {
      const address = block.replace(/\d+\/.*/, String(i))
      if (this.records.has(address)) continue
      this.records.set(address, name)
      this.#done()
      return address
    }
    throw new CarillonError('IPAM_REFUSED', 'it is full')
  }

  async keep(name: string, address: string): Promise<void> {
    this.#answer()
    const owner = this.records.get(address)
    if (owner !== undefined && !owner.endsWith('.prod'))
      throw new CarillonError('IPAM_REFUSED', `${address} is recorded for ${owner}`)
    this.records.set(address, name)
    this.#done()
  }

  async giveBack(name: string, address: string): Promise<void> {
    this.#answer()
    if (this.records.get(address) === name) this.records.delete(address)
    this.#done()
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

it('allocates an IP to each waiting Service and records it under the name of the Service', async () => {
  const ipam = new MemoryIpam()
  ipam.records.set('10.0.0.0', 'db1.example.com')
  const cluster = new IpamCluster(() => ipam)
  expect(await cluster.put({ api: '', web: '' })).toEqual({ api: '10.0.0.1', web: '10.0.0.2' })
  expect([...ipam.records]).toEqual([
    ['10.0.0.0', 'db1.example.com'],
    ['10.0.0.1', 'api.default.prod'],
    ['10.0.0.2', 'web.default.prod'],
  ])
})

it('keeps assigned IPs during an IPAM outage, and serves waiting Services afterwards', async () => {
  const ipam = new MemoryIpam()
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({ api: '' })
  ipam.isDown = true
  expect(await cluster.put({ api: '10.0.0.0', web: '' }, 10 * minute)).toEqual({ api: '10.0.0.0', web: '' })
  expect(cluster.why('web')).toBe(
    'the Service waits for an IPv4 address of pool "public" from the IPAM: it is down',
  )
  // The back-off grows to a minute.
  expect(ipam.requests).toBeLessThan(25)
  ipam.isDown = false
  expect(await cluster.put({ api: '10.0.0.0', web: '' }, minute)).toEqual({
    api: '10.0.0.0',
    web: '10.0.0.1',
  })
})

it('restores records that the IPAM has lost', async () => {
  const ipam = new MemoryIpam()
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({ web: '' })
  ipam.records.clear()
  await cluster.put({ web: '10.0.0.0' }, 11 * minute)
  expect([...ipam.records]).toEqual([['10.0.0.0', 'web.default.prod']])
})

it('releases an IP after the reuse delay, and returns it to its Service before that', async () => {
  const ipam = new MemoryIpam()
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({ api: '', web: '' })
  await cluster.put({ web: '10.0.0.1' }, 4 * minute)
  expect(ipam.records.size).toBe(2)
  // The same Service is assigned the IP again.
  expect(await cluster.put({ api: '', web: '10.0.0.1' }, 2 * minute)).toMatchObject({ api: '10.0.0.0' })
  await cluster.put({ web: '10.0.0.1' }, 6 * minute)
  expect([...ipam.records.keys()]).toEqual(['10.0.0.1'])
})

it('keeps the records of a pool that stops using the IPAM', async () => {
  const ipam = new MemoryIpam()
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({ web: '' })
  cluster.pools = [{ annotations: { 'carillon.io/addresses-from': undefined } }]
  expect(await cluster.put({ web: '10.0.0.0' }, 60 * minute)).toEqual({ web: '10.0.0.0' })
  expect(ipam.records.size).toBe(1)
})

it('restarts the reuse delay when the leader changes', async () => {
  const ipam = new MemoryIpam()
  ipam.records.set('10.0.0.3', 'gone.default.prod')
  ipam.records.set('10.0.0.2', 'web.default.test.prod')
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({}, 4 * minute)
  cluster.replaceLeader()
  await cluster.put({}, 4 * minute)
  expect(ipam.records.size).toBe(2)
  await cluster.put({}, 2 * minute)
  // A cluster whose name has the same suffix is a different cluster.
  expect([...ipam.records.keys()]).toEqual(['10.0.0.2'])
})

it('reports a refused allocation and retries it every minute', async () => {
  const ipam = new MemoryIpam()
  ipam.size = 0
  const cluster = new IpamCluster(() => ipam)
  await cluster.put({ web: '' }, 3.5 * minute)
  expect(cluster.why('web')).toContain(': it is full')
  expect(ipam.requests).toBe(1 + 4)
  ipam.size = 1
  expect(await cluster.put({ web: '' }, minute)).toEqual({ web: '10.0.0.0' })
})

it('reports once that the IP of a Service has a foreign record', async () => {
  const ipam = new MemoryIpam()
  ipam.records.set('10.0.0.3', 'db1.example.com')
  const cluster = new IpamCluster(() => ipam)
  expect(await cluster.put({ web: '10.0.0.3' }, 30 * minute)).toEqual({ web: '10.0.0.3' })
  expect(cluster.conflicts).toEqual(['default/web: 10.0.0.3 is recorded for db1.example.com'])
  expect(ipam.records.get('10.0.0.3')).toBe('db1.example.com')
})

/** An event in a cluster or its IPAM. */
type Step = (cluster: IpamCluster, ipam: MemoryIpam, services: Record<string, string>) => void

const arbitrarySteps: fc.Arbitrary<Step> = fc.oneof(
  fc.constantFrom('a', 'b', 'c', 'tcp', 'tls').map(
    (name): Step =>
      (_, __, services) => {
        services[name] ??= ''
      },
  ),
  fc.constantFrom('a', 'b', 'c', 'tcp', 'tls').map(
    (name): Step =>
      (_, __, services) => {
        delete services[name]
      },
  ),
  fc.boolean().map(
    (isDown): Step =>
      (_, ipam) => {
        ipam.isDown = isDown
      },
  ),
  fc.boolean().map(
    (losesResponses): Step =>
      (_, ipam) => {
        ipam.losesResponses = losesResponses
      },
  ),
  fc.constant<Step>(cluster => cluster.replaceLeader()),
  fc.constant<Step>((_, ipam) => {
    const free = ['10.0.0.0', '10.0.0.1', '10.0.0.2', '10.0.0.3'].find(one => !ipam.records.has(one))
    if (free !== undefined) ipam.records.set(free, `db${free.at(-1)}.example.com`)
  }),
)

it('converges to one record per assigned IP after any sequence of failures', () =>
  fc.assert(
    fc.asyncProperty(
      fc.array(fc.tuple(arbitrarySteps, fc.constantFrom(0, 1000, 3 * minute, 20 * minute)), {
        maxLength: 20,
      }),
      async history => {
        const ipam = new MemoryIpam()
        const cluster = new IpamCluster(() => ipam)
        const services: Record<string, string> = {}
        const settle = async (ms: number): Promise<void> => {
          Object.assign(services, await cluster.put(services, ms))
          for (const address of Object.values(services))
            if (address !== '') expect(ipam.records.get(address)).toMatch(/\.default\.prod$/)
        }
        for (const [happen, ms] of history) {
          happen(cluster, ipam, services)
          await settle(ms)
        }
        ipam.isDown = false
        ipam.losesResponses = false
        await settle(20 * minute)
        const own = [...ipam.records].filter(([, name]) => name.endsWith('.prod'))
        for (const [address, name] of own) expect(services[name.replace(/\..*/, '')]).toBe(address)
        const held = new Set(Object.values(services).filter(address => address !== ''))
        expect(own.length).toBe(held.size)
        if (Object.values(services).includes('')) expect(ipam.records.size).toBe(ipam.size)
      },
    ),
    { numRuns: 200 },
  ))
