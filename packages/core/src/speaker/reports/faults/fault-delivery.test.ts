import { FakeClock, settle } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { FaultDelivery } from './fault-delivery.ts'

it('sends an empty report only to withdraw an earlier report', async () => {
  const sent: number[] = []
  using delivery = new FaultDelivery({
    clock: new FakeClock(),
    recipients: () => ['b'],
    send: async (_, [faults = 0]) => sent.push(faults) > 0,
  })
  for (const faults of [0, 1, 0, 0]) {
    delivery.publish(Uint8Array.of(faults), faults === 0)
    await settle()
  }
  expect(sent).toEqual([1, 0])
})
