import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../../support/eventually.ts'
import { setUp } from '../../lab/lab.ts'
import { convergenceMs, Router, routerAs } from '../../simulator/site/router.ts'
import { Site } from '../../simulator/site/site.ts'
import { type PeerOptions, ScriptedPeer } from '../scripted-peer.ts'
import { transpiled } from '../transpiled.ts'
import { RouterLab } from './router-lab.ts'

/** A router and its neighbours, in a lab or in memory. */
export interface Testbed extends AsyncDisposable {
  /** Resolves when the host has a session with the router. */
  connect(host: string, options: PeerOptions): Promise<ScriptedPeer>
  /** The hosts in the forwarding table, in order of their names. */
  nextHops(address: string): Promise<readonly string[]>
  until(what: string, holds: () => Promise<boolean>): Promise<void>
  /** Gives the router the time to act on all messages. */
  settle(): Promise<void>
}

/** Below the long restart time of the tests, so that its expiry cannot hide a missing removal. */
const withinMs = 20_000

/** @param asOf the AS of each neighbour */
export async function modelTestbed(asOf: Readonly<Record<string, number>>): Promise<Testbed> {
  const site = new Site(1, () => Promise.reject(new TypeError('the neighbours run no program')))
  const router = new Router(site.addMachine('router'), site.clock, { gracefulNotification: true })
  const hosts = Object.keys(asOf).map(name => site.node(name))

  async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
    for (let ms = 0; !(await holds()); ms += 50) {
      if (ms > withinMs) throw new Error(`timed out waiting until ${what}`)
      await site.run(50)
    }
  }

  return {
    async connect(host, options) {
      const { machine, address } = site.node(host)
      const stream = await site.during(10, machine.host.connect({ address: router.address, port: 179 }))
      const peer = new ScriptedPeer(
        address,
        { input: stream, output: stream, close: () => stream.end() },
        options,
      )
      await until(`${host} has a session`, async () => peer.state === 'established')
      return peer
    },
    async nextHops(vip) {
      const peers = router.nextHops(vip).map(({ peer }) => peer)
      return hosts.filter(({ address }) => peers.includes(address)).map(({ name }) => name)
    },
    until,
    settle: () => site.run(convergenceMs + 50),
    async [Symbol.asyncDispose]() {},
  }
}

/** @param asOf the AS of each neighbour */
export async function frrTestbed(asOf: Readonly<Record<string, number>>): Promise<Testbed> {
  const hosts = Object.keys(asOf)
  const lab = await RouterLab.build('model', ['router', ...hosts])
  const routerId = lab.address('router')
  const neighbors = Object.entries(asOf).map(
    ([host, remoteAs]) =>
      ({ address: lab.address(host), remoteAs, passive: true, gracefulRestart: 'helper' }) as const,
  )
  await setUp(lab, () =>
    lab.start('frr', 'router', {
      as: routerAs,
      routerId,
      neighbors,
      install: true,
      gracefulNotification: true,
    }),
  )
  const relay = await transpiled('tcp-relay')

  async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
    await eventually(what, async () => (await holds()) || undefined, { withinMs })
  }

  async function dial(host: string, options: PeerOptions): Promise<ScriptedPeer | undefined> {
    const { stdin, stdout } = lab.net.spawn(host, process.execPath, [relay, routerId, '179'], {
      stdio: 'pipe',
    })
    if (!stdin || !stdout) throw new TypeError('the relay has no pipes')
    const peer = new ScriptedPeer(
      lab.address(host),
      { input: stdout, output: stdin, close: () => stdin.end() },
      options,
    )
    await until(`the router answers ${host}`, async () => peer.state !== 'opening')
    return peer.state === 'established' ? peer : undefined
  }

  return {
    // FRR refuses connections for a moment after a session has ended.
    connect: (host, options) => eventually(`${host} has a session`, () => dial(host, options)),
    async nextHops(vip) {
      const words = (await lab.net.ipIn('router', 'route', 'show', vip)).split(/\s+/)
      return hosts.filter(host => words.includes(lab.address(host)))
    },
    until,
    settle: () => pause(convergenceMs),
    [Symbol.asyncDispose]: () => lab[Symbol.asyncDispose](),
  }
}
