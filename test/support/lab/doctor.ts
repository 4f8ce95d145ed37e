import { execPath } from 'node:process'
import { expect } from 'vitest'
import { bin, type SpeakerLab } from './speaker-lab.ts'

/** A finding of `carillon doctor --json`. */
interface Finding {
  readonly check: string
  readonly subject: string
  readonly result: string
}

/** Findings that depend on the machine that runs the lab, and on its load. */
const isAboutMachine = ({ check, subject }: Finding): boolean =>
  check === 'clock' || check === 'kernel' || subject === 'real-time priority'

/** Asserts that `carillon doctor` reports no warning and no error on a healthy node. Takes about two seconds. */
export async function expectSilentDoctor(
  lab: SpeakerLab,
  node: string,
  ...args: readonly string[]
): Promise<void> {
  const { stdout, stderr } = await lab.net.exec(node, execPath, [bin, 'doctor', '--json', ...args])
  expect(stdout, stderr).not.toBe('')
  const { findings } = JSON.parse(stdout) as { readonly findings: readonly Finding[] }
  // Without the running speaker or the ruleset, most checks are skipped and would pass trivially.
  for (const check of ['speaker', 'firewall'])
    expect(findings).toContainEqual(expect.objectContaining({ check, result: 'ok' }))
  const alarms = findings.filter(({ result }) => result === 'warning' || result === 'error')
  // Most labs have no router.
  const routes = await Promise.all(
    ['-4', '-6'].map(family => lab.net.ipIn(node, family, 'route', 'show', 'default')),
  )
  const expected = routes.join().includes(' via ')
    ? []
    : [{ check: 'gateway', subject: '', result: 'warning' }]
  expect(alarms.filter(finding => !isAboutMachine(finding))).toMatchObject(expected)
}
