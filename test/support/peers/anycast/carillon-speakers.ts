import { join } from 'node:path'
import { execPath } from 'node:process'
import type { AnycastLab, HostSpeaker } from './anycast-lab.ts'
import { addressOf, type Host, hosts, site } from './site.ts'

/** Relative to the repository's root. */
export const bin = 'packages/cli/bin/carillon.js'

/** Fields of the configuration file, which extend or replace those of `configOf`. */
export interface Settings {
  /** Fields of the router's entry in `bgp.peers`. */
  readonly peer?: object
  /** Fields of the VIP's entry in `addresses`. */
  readonly vip?: object
  readonly bgp?: object
  /** Top-level fields. */
  readonly top?: object
}

/** The configuration of a host: one VIP with a health check, the lab's router, and otherwise the defaults. */
export function configOf(host: Host, keyFile: string, { peer, vip, bgp, top }: Settings): object {
  return {
    name: host,
    peers: hosts.map(addressOf),
    keyFile,
    bgp: { asn: site.hostAs, peers: [{ address: site.gateway, asn: site.routerAs, ...peer }], ...bgp },
    addresses: [{ address: site.vip, healthCheck: 'tcp://127.0.0.1:80', ...vip }],
    ...top,
  }
}

const configText = (lab: AnycastLab, host: Host, settings: Settings): string => {
  const peer = { asn: lab.routerAs, ...settings.peer }
  return JSON.stringify(configOf(host, join(lab.folder, 'gossip.key'), { ...settings, peer }))
}

async function stopForRestart(lab: AnycastLab, host: Host): Promise<void> {
  const code = await lab.stop(host, 'SIGQUIT')
  if (code !== 0) throw new Error(`the speaker of ${host} exited with ${code}: ${lab.log(host)}`)
}

/** `carillon run` with a configuration file. */
export const carillonRun = (settings: Settings = {}): HostSpeaker => ({
  async start(lab, host) {
    const file = await lab.file(`${host}.yaml`, configText(lab, host, settings))
    lab.launch(host, [execPath, bin, 'run', '--config', file])
  },
  stopForRestart,
})

/** A program that calls `createSpeaker`. */
export const library = (settings: Settings = {}): HostSpeaker => ({
  async start(lab, host) {
    lab.launch(host, [
      execPath,
      'test/support/peers/programs/anycast-speaker.mjs',
      configText(lab, host, settings),
    ])
  },
  stopForRestart,
})
