import type { Clock } from '@carillon/core'
import { seededRandom } from '@carillon/core/testing'
import { type HealthProbe, HostHealth } from '@carillon/host'
import { parseChecks } from '@carillon/host/checks'
import { expect, it } from 'vitest'
import { resource, service } from '../../support/memory/resource.ts'
import { daemons, runs } from '../../support/memory/sites.ts'

const address = '10.0.0.1'
const metallb = 'metallb.io/v1beta1'
const manifests = [
  resource(metallb, 'IPAddressPool', 'lan', { addresses: ['10.0.0.0/24'] }),
  resource(metallb, 'L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
  service(address),
]

/** Control-plane hosts with one API server each, configured as by `carillon control-plane`. */
class ControlPlanes {
  readonly hosts = daemons(1, manifests)
  /** Response time of each API server in milliseconds. A host without an entry refuses connections. */
  readonly latencyMs = new Map<string, () => number>()

  async start(names: readonly string[]): Promise<void> {
    const { hosts } = this
    for (const name of names) this.latencyMs.set(name, () => 20)
    const started = names.map(name =>
      hosts.start(name, environment => {
        const { clock } = environment
        const checks = parseChecks('https://127.0.0.1:6443/readyz', 250).map(check => ({
          ...check,
          ask: this.#probe(clock, name),
        }))
        return runs(manifests, { health: new HostHealth({ clock, checks }), sticky: true })(environment)
      }),
    )
    await hosts.during(3000, Promise.all(started))
  }

  #probe(clock: Clock, name: string): HealthProbe {
    return timeoutMs =>
      new Promise(resolve => {
        const ms = this.latencyMs.get(name)?.()
        if (ms === undefined) resolve('refuses connections')
        else
          clock.after(Math.min(ms, timeoutMs), () => resolve(ms > timeoutMs ? 'does not answer' : undefined))
      })
  }

  get owner(): string | undefined {
    return this.hosts.holders(address)[0]
  }

  /** Runs for `ms` and counts the failovers of the VIP. */
  async moves(ms: number): Promise<number> {
    let [owner, moves] = [this.owner, 0]
    await this.hosts.run(ms, () => {
      const now = this.owner
      if (now === undefined || now === owner) return
      owner = now
      moves++
    })
    return moves
  }
}

const names = ['a', 'b', 'c']

it('the VIP settles on one host when all API servers are intermittently slow', async () => {
  const planes = new ControlPlanes()
  await planes.start(names)
  const random = seededRandom(7)
  for (const name of names) planes.latencyMs.set(name, () => (random() < 0.5 ? 2500 : 50))
  expect(await planes.moves(5000)).toBeLessThanOrEqual(2)
  expect(await planes.moves(60_000)).toBeLessThanOrEqual(1)
  // The VIP must still leave an API server that is down, although the alternatives are slow.
  const dead = planes.owner ?? ''
  planes.latencyMs.delete(dead)
  await planes.hosts.run(15_000)
  expect(planes.owner).not.toBe(dead)
})

it("the VIP fails over within a second when only the owner's API server hangs", async () => {
  const planes = new ControlPlanes()
  await planes.start(names)
  const first = planes.owner ?? ''
  planes.latencyMs.set(first, () => 1e9)
  await planes.hosts.run(800)
  expect(planes.owner).not.toBe(first)
})
