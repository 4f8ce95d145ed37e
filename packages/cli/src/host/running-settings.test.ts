import type { HostHealth } from '@carillon/host'
import type { DhcpAddresses } from '@carillon/host/unstable'
import type { QuorumLeases } from '@carillon/speaker/unstable'
import { expect, it } from 'vitest'
import type { RunSettings } from './run-settings.ts'
import { RunningSettings } from './running-settings.ts'

/** A host with a fixed VIP and one from DHCP, which counts how often its objects are built. */
function host() {
  const state = { builds: 0, lease: '192.0.2.50' }
  const settings = {
    vips: [{ address: '192.0.2.1' }, { address: 'dhcp:web' }],
    leased: [],
    values: {},
    get routerObjects() {
      state.builds++
      return []
    },
  } as unknown as RunSettings
  const dhcp = {
    get current() {
      return new Map([['dhcp:web', state.lease]])
    },
  } as unknown as DhcpAddresses
  const quorumLeases = { replace() {} } as unknown as QuorumLeases
  return { state, running: new RunningSettings(settings, {} as HostHealth, dhcp, quorumLeases) }
}

it('does not build its objects again while the settings and the DHCP leases stay', () => {
  const { state, running } = host()
  const objects = running.read()
  const { builds } = state
  expect(running.read()).toBe(objects)
  expect(state.builds).toBe(builds)
})

it('has the new address once a DHCP lease has changed', () => {
  const { state, running } = host()
  running.read()
  state.lease = '192.0.2.51'
  const text = JSON.stringify(running.read())
  expect(text).toContain('192.0.2.51')
  expect(text).not.toContain('192.0.2.50')
})
