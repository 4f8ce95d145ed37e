import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { type PrimaryFault, PrimaryLab, primaryFaults } from '../../support/lab/primary-lab.ts'

async function failOver(lab: PrimaryLab, fault: PrimaryFault) {
  const { host } = await lab.untilServed()
  const end = await lab.inject(fault, host)
  await eventually(
    `the next term after ${fault}`,
    () => lab.terms.at(-1)?.host,
    next => next !== host,
  )
  if (fault !== 'partition') await lab.untilServed(Date.now(), host)
  // The old primary gets time to acknowledge commits, during the fault and after it.
  await pause(700)
  await end()
  await pause(1200)
}

describeLab('examples/primary in front of PostgreSQL', ['pg_ctlcluster', 'python3'], () => {
  it.each([4, 6] as const)(
    'acknowledges no commit on an old primary in 25 failovers, with IPv%i',
    { timeout: 400_000 },
    async family => {
      await using lab = await PrimaryLab.build(family)
      for (let round = 0; round < 5; round++)
        for (const fault of primaryFaults) {
          await failOver(lab, fault)
          expect(lab.staleCommits, fault).toEqual([])
        }
    },
  )

  it('acknowledges such commits if holdAddress does not get the term', async () => {
    await using lab = await PrimaryLab.build(4, source => source.replace(', { term }', ''))
    await failOver(lab, 'kill -9')
    expect(lab.staleCommits).not.toEqual([])
  })
})
