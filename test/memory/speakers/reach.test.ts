import { seededRandom } from '@carillon/core/testing'
import { Keyring } from '@carillon/gossip'
import { answerPings, type MemberProbe, probeMember } from '@carillon/gossip/unstable'
import { describe, expect } from 'vitest'
import { type Cluster, clusterTest } from '../../support/memory/cluster.ts'

const here = '10.99.0.1'

interface ProbeOptions {
  readonly keyring?: Keyring
  /** Whether the prober answers pings at its own address. */
  readonly answering?: boolean
}

/** Probes a member from a host outside the cluster, and runs the clock until the result is known. */
async function probe(cluster: Cluster, to: string, probeOptions: ProbeOptions = {}): Promise<MemberProbe> {
  const { answering = true, ...options } = probeOptions
  const network = cluster.network.host('stranger', here)
  const answer = answering
    ? await answerPings({ address: here, port: 7946 }, { network, ...options })
    : undefined
  const { clock } = cluster
  let found: MemberProbe | undefined
  const probing = probeMember({
    network,
    clock,
    random: seededRandom(1),
    to: { address: to, port: 7946 },
    back: { address: here, port: 7946 },
    ...options,
  }).then(result => {
    found = result
  })
  await cluster.until('the probe finishes', 10_000, () => found !== undefined)
  await probing
  await answer?.[Symbol.asyncDispose]()
  if (!found) throw new Error('the probe returned no result')
  return found
}

const key = (fill: number): Keyring => new Keyring([new Uint8Array(32).fill(fill)])

describe('probeMember from a non-member', () => {
  clusterTest('reaches a member over UDP and TCP, is pinged back, and does not join', {}, async cluster => {
    const [first] = await cluster.form(3)
    const found = await probe(cluster, first?.address ?? '')
    expect(found).toEqual({ datagram: true, stream: { state: 'answered' }, back: true })
    await cluster.run(5000)
    expect(cluster.hasConverged()).toBe(true)
    expect(first?.gossip.members().map(({ name }) => name)).not.toContain('stranger')
  })

  clusterTest('reaches an encrypted cluster with the shared key', { keyring: key(1) }, async cluster => {
    const [first] = await cluster.form(2)
    const found = await probe(cluster, first?.address ?? '', { keyring: key(1) })
    expect(found).toEqual({ datagram: true, stream: { state: 'answered' }, back: true })
  })

  clusterTest(
    'is refused over TCP, and gets no UDP reply, without the key',
    { keyring: key(1) },
    async cluster => {
      const [first] = await cluster.form(2)
      const found = await probe(cluster, first?.address ?? '')
      expect(found).toMatchObject({ datagram: false, stream: { state: 'refused' }, back: undefined })
    },
  )

  clusterTest('distinguishes a closed port from an unreachable host', {}, async cluster => {
    cluster.network.host('idle', '10.98.0.1')
    expect(await probe(cluster, '10.98.0.1')).toEqual({
      datagram: false,
      stream: { state: 'unreachable', code: 'ECONNREFUSED' },
      back: undefined,
    })
    cluster.network.remove('stranger')
    expect(await probe(cluster, '10.98.0.2')).toEqual({
      datagram: false,
      stream: { state: 'unreachable', code: 'ETIMEDOUT' },
      back: undefined,
    })
  })

  clusterTest('reports a failed return path if the prober does not answer pings', {}, async cluster => {
    const [first] = await cluster.form(2)
    const found = await probe(cluster, first?.address ?? '', { answering: false })
    expect(found).toEqual({ datagram: true, stream: { state: 'answered' }, back: false })
  })
})
