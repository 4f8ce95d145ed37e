import type { Environment } from '../site/node.ts'
import { Router, routerAs } from '../site/router.ts'
import { Site } from '../site/site.ts'
import { Trace } from '../trace.ts'
import { Controller } from './controller.ts'
import { Recorder } from './recorder.ts'
import { dmz, isListAction, nodeNames, type Scenario, type Step, vipsOf } from './scenario.ts'
import type { NextVersion } from './versions.ts'
import { apply, fails, initialWorld, type World } from './world.ts'

/** Nodes start this far apart, so that their health checks do not run at the same instant. */
const staggerMs = 130
const formationMs = 4000

/** The speakers of a scenario on simulated machines. */
export class Cluster {
  readonly site: Site<Controller>
  readonly recorder: Recorder
  readonly trace: Trace
  readonly #scenario: Scenario
  readonly #nextVersion: NextVersion
  readonly #router: Router | undefined
  readonly #formedAt: number
  #world: World
  #listRevision = 1
  #labelRevision = 1

  constructor(scenario: Scenario, nextVersion: NextVersion, hasLogs: boolean) {
    this.#scenario = scenario
    this.#nextVersion = nextVersion
    this.#world = initialWorld(scenario)

    const site = new Site(scenario.seed, environment => this.#startController(environment))
    site.network.setDefaultPath({ delayMs: 1 })
    for (const name of nodeNames) site.node(name)
    site.node(dmz.node).machine.connect(dmz.link, 'dmz', `${dmz.prefix}.0.1/16`)
    if (scenario.bgp) this.#router = new Router(site.addMachine('router'), site.clock)
    this.site = site

    this.#formedAt = site.clock.now() + formationMs + (scenario.holdDownMs ?? 0)
    this.trace = new Trace(site.clock, this.#formedAt, hasLogs)
    this.recorder = new Recorder(site, vipsOf(scenario), () => this.now)
    if (this.#router) this.recorder.followRouter(this.#router)
  }

  /** Milliseconds since the cluster has formed. */
  get now(): number {
    return this.site.clock.now() - this.#formedAt
  }

  get world(): World {
    return this.#world
  }

  async form(): Promise<void> {
    for (const node of this.#scenario.nodes) {
      this.#inBackground(this.site.start(node))
      await this.site.run(staggerMs)
    }
    await this.site.run(-this.now)
  }

  /** Begins a step, which continues while the clock runs. */
  perform(step: Step): void {
    const world = apply(this.#world, step)
    this.#world = world
    this.trace.add(`STEP ${JSON.stringify(step)}`)

    if (isListAction(step)) {
      const revision = ++this.#listRevision
      this.#deliver(step, controller => controller.setList(world, revision))
    }
    if (step.kind === 'label') {
      const revision = ++this.#labelRevision
      this.#deliver(step, controller => controller.setLabels(world, revision))
    }
    if (step.kind === 'drain') this.#inBackground(this.site.on(step.node).speaker.drain())
    if (step.kind === 'undrain') this.site.on(step.node).speaker.undrain()
    if (step.kind === 'stop') this.#inBackground(this.site.node(step.node).stop())
    if (step.kind === 'start') this.#inBackground(this.site.start(step.node))
  }

  #deliver({ lagMs }: Step, update: (controller: Controller) => void): void {
    for (const { name, instance } of this.site.nodes.values())
      if (instance) this.site.clock.after(lagMs?.[name] ?? 0, () => update(instance))
  }

  #inBackground(work: Promise<void>): void {
    work.catch((error: Error) => this.trace.violate('error', error.message))
  }

  async #startController(environment: Environment): Promise<Controller> {
    const { name, clock } = environment
    const { sticky, spread, holdDownMs, nodes, ebgp, dualStack, gracefulRestart } = this.#scenario
    const version = this.#nextVersion()
    this.trace.add(`  ${name} runs the ${version.name} version`)

    const announcers = [version.arp(), version.ndp()]
    if (this.#router) {
      const router = {
        name: 'router',
        address: this.#router.address,
        asn: routerAs,
        dualStack,
        gracefulRestart,
      }
      announcers.push(version.bgp({ asn: ebgp ? routerAs + 1 : routerAs, peers: [router] }))
    }
    const peers = nodes.map(node => this.site.node(node).address)
    const log = this.trace.logger(name)
    const speaker = await version.createSpeaker({
      ...environment,
      peers,
      announcers,
      log,
      sticky,
      spread,
      holdDownMs,
    })
    this.recorder.follow(speaker)

    const controller = new Controller(
      speaker,
      this.#scenario,
      clock,
      check => !fails(this.#world, check, name),
    )
    controller.setLabels(this.#world, this.#labelRevision)
    controller.setList(this.#world, this.#listRevision)
    return controller
  }
}
