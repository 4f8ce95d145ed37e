import { expect, it } from 'vitest'
import { type MonitorMessage, maxListed, readMonitorMessage, writeMonitorMessage } from './monitor-message.ts'

const mac = '02:00:00:00:00:01'
const messages: readonly MonitorMessage[] = [
  { kind: 'inquiry', from: 'a', address: '192.0.2.1', doubt: true },
  { kind: 'claim', from: 'b', address: '2001:db8::1', macs: [mac] },
  { kind: 'listen', from: 'a', owner: 'b', addresses: ['192.0.2.1'], macs: [mac], doubt: false },
  { kind: 'result', from: 'c', owner: 'b', heard: [], silent: ['192.0.2.1', '192.0.2.2'] },
]

it.each(messages)('round-trips a message of kind $kind', message => {
  expect(readMonitorMessage(writeMonitorMessage(message))).toEqual(message)
})

it.each([
  { witness: 'result', from: 'c', owner: 'b', heard: [], silent: ['somewhere'] },
  { witness: 'result', from: 'c', owner: 'b', heard: [], silent: Array(maxListed + 1).fill('192.0.2.1') },
  { witness: 'claim', from: 'c', address: '192.0.2.1', macs: ['02:00'] },
  { witness: 'inquiry', from: 'c', address: 7 },
  { witness: 'gossip', from: 'c', owner: 'b', address: '192.0.2.1' },
])('ignores the malformed message %j', document => {
  expect(readMonitorMessage(document)).toBeUndefined()
})
