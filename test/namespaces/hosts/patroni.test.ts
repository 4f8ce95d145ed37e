import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { PatroniLab } from '../../support/lab/patroni-lab.ts'

// `npm run bench -- patroni` has all faults, and more rounds.
describeLab('the Patroni guide', ['patroni', 'nft', 'curl'], () => {
  it('moves the VIP with the primary, and never has two holders', { timeout: 400_000 }, async () => {
    await using lab = await PatroniLab.build('carillon')
    for (const fault of ['switchover', 'manager killed', 'partition'] as const) await lab.round(fault)
    expect(lab.twoHoldersMs).toBe(0)
  })

  it('loses no acknowledged commit when Patroni crashes or hangs', { timeout: 400_000 }, async () => {
    await using lab = await PatroniLab.build('carillon')
    for (const fault of ['Patroni killed', 'Patroni stopped'] as const) await lab.round(fault)
    expect(await lab.lostCommits()).toBe(0)
  })

  it('breaks no session when Patroni or Carillon restarts on the primary', { timeout: 400_000 }, async () => {
    await using lab = await PatroniLab.build('carillon')
    const primary = await lab.untilHealthy()
    const result = lab.pgbench(4, 30)
    await expect.poll(() => lab.isRunning('pgbench'), { timeout: 60_000 }).toBe(true)
    await lab.restartPatroni(primary)
    await lab.restartManager(primary)
    expect(lab.isRunning('pgbench')).toBe(true)
    expect(await result).toMatchObject({ aborted: 0 })
  })
})
