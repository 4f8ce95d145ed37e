import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { hosts, PatroniLab } from '../../support/lab/patroni-lab.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

describeLab('the Patroni guide, beside the previous release', ['patroni', 'nft', 'curl'], () => {
  it('never has two holders, whichever version runs on the failing primary', {
    timeout: 900_000,
  }, async () => {
    const released = await buildRelease(previousRelease.commit)
    await using lab = await PatroniLab.build('carillon')

    for (const fault of ['switchover', 'manager stopped', 'partition'] as const)
      for (const isPrimaryReleased of [true, false]) {
        // The primary has one version, and both replicas have the other.
        const primary = await lab.untilHealthy()
        for (const host of hosts) {
          const isReleased = (host === primary) === isPrimaryReleased
          await lab.restartManager(host, isReleased ? released : undefined)
          await pause(3000)
        }
        await lab.round(fault)
      }

    expect(lab.twoHoldersMs).toBe(0)
  })

  it('breaks no session in a rollback, or in the upgrade that follows', {
    timeout: 900_000,
  }, async () => {
    const released = await buildRelease(previousRelease.commit)
    await using lab = await PatroniLab.build('carillon')
    const result = lab.pgbench(4, 60)
    await expect.poll(() => lab.isRunning('pgbench'), { timeout: 60_000 }).toBe(true)
    for (const program of [released, undefined])
      for (const host of hosts) {
        await pause(7000)
        await lab.restartManager(host, program)
      }
    expect(await result).toMatchObject({ aborted: 0 })
  })
})
