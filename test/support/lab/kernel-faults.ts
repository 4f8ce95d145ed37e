import { expect } from 'vitest'
import type { SpeakerLab } from './speaker-lab.ts'

/** Waits for a `kernel` fault of a node, and checks that the status of each node, doctor, the events and the metrics show it. */
export async function expectKernelFault(lab: SpeakerLab, node: string, cause: RegExp): Promise<void> {
  for (const viewer of lab.nodes) {
    const { message } = await lab.waitForStatus(viewer, `a kernel fault of ${node}`, ({ faults }) =>
      faults?.find(fault => fault.code === 'kernel' && fault.node === node),
    )
    expect(message).toMatch(cause)
    expect(message).not.toContain('CAP_NET_ADMIN')
  }
  const { stdout: status } = await lab.carillon(node, 'status')
  const lines = status.split('\n').filter(line => line.startsWith(`fault: node "${node}" `))
  expect(lines.filter(line => cause.test(line))).toHaveLength(1)
  const { findings } = JSON.parse((await lab.carillon(node, 'doctor', '--json')).stdout)
  const message = expect.stringMatching(cause)
  expect(findings).toContainEqual(expect.objectContaining({ subject: 'kernel', result: 'error', message }))
  expect((await lab.status(node))?.events).toContainEqual(
    expect.objectContaining({ type: 'kernelRefused', message }),
  )
  expect(await lab.metric(node, 'carillon_address_faults', 'code="kernel"')).toBeGreaterThan(0)
}

export const waitForNoFault = (lab: SpeakerLab, node: string): Promise<unknown> =>
  lab.waitForStatus(node, 'no fault', ({ faults = [] }) => faults.length === 0)
