import { FakeClock } from '@carillon/runtime/testing'
import type { ConnectionDetails } from '@carillon/sockets/unstable'
import { beforeEach, describe, expect, it } from 'vitest'
import { bucketOf, bucketsOf, listBuckets } from './bucket.ts'
import { connectionLabel, OwnBucketClaims, portKeyOf } from './own-bucket-claims.ts'

const to = { address: '192.0.2.100', port: 80 }
const key = portKeyOf(to.address, 'tcp', to.port)
const seed = 7

const connection = (port: number, more: Partial<ConnectionDetails> = {}): ConnectionDetails => ({
  id: port,
  protocol: 'tcp',
  from: { address: '198.51.100.9', port },
  to,
  by: { address: '10.244.0.5', port: 80 },
  answered: true,
  isClosed: false,
  labels: 1n << BigInt(connectionLabel),
  ...more,
})
const bucket = ({ from }: ConnectionDetails): number => bucketOf(from, seed)

describe('OwnBucketClaims', () => {
  let clock: FakeClock
  let claims: OwnBucketClaims

  beforeEach(() => {
    clock = new FakeClock()
    claims = new OwnBucketClaims(clock)
  })

  const own = (...buckets: readonly number[]): void =>
    claims.update([{ key, seed, owned: bucketsOf(buckets) }], () => true)
  /** Resolves to the deleted entries. */
  async function scan(...entries: readonly ConnectionDetails[]): Promise<readonly ConnectionDetails[]> {
    let deleted: readonly ConnectionDetails[] = []
    const visit = async (isObsolete: (entry: ConnectionDetails) => boolean): Promise<void> => {
      deleted = entries.filter(isObsolete)
    }
    await claims.scan(visit, client => client.startsWith('10.244.'), true)
    return deleted
  }

  it('claims lost buckets until peers have the new table, and then only those with open connections', async () => {
    const [open, idle] = [connection(1), connection(2)]
    own(bucket(open), bucket(idle))
    own()
    await scan()
    expect(listBuckets(claims.of(key))).toHaveLength(2)
    clock.advance(6000)
    await scan(open)
    expect(listBuckets(claims.of(key))).toEqual([bucket(open)])
    await scan()
    expect([claims.all().size, claims.needsScan]).toEqual([0, false])
  })

  it('keeps its claims for two updates of a slow peer after DSR is disabled', async () => {
    own(1, 2)
    claims.update([{ key, seed, owned: undefined }], () => true)
    clock.advance(11_000)
    await scan()
    expect(listBuckets(claims.of(key))).toEqual([1, 2])
    clock.advance(1000)
    await scan()
    expect(claims.all().size).toBe(0)
  })

  it('claims the connections that predate the rules, but not later ones of kube-proxy or those of local Pods', async () => {
    const [older, later] = [connection(1, { labels: 0n }), connection(2, { labels: 0n })]
    const local = connection(3, { labels: 0n, from: { address: '10.244.0.7', port: 3 } })
    own()
    expect(claims.keptOf(key)).toBe('all')
    await scan(older, local)
    await scan(older, local, later)
    expect(claims.keptOf(key)).toBe(bucketsOf([bucket(older)]))
  })

  it('deletes only closed DSR connections in buckets of other nodes', async () => {
    const [owned, lost] = [connection(1, { isClosed: true }), connection(2, { isClosed: true })]
    const foreign = connection(3, { isClosed: true, labels: 0n })
    const otherPort = connection(4, { isClosed: true, to: { ...to, port: 81 } })
    own(bucket(owned))
    expect(await scan(owned, lost, foreign, otherPort, connection(5))).toEqual([lost])
  })
})
