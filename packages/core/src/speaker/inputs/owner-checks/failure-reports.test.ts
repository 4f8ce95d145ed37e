import { expect, it } from 'vitest'
import { FailureReports } from './failure-reports.ts'

const first = '192.0.2.1'
const second = '192.0.2.2'

it('confirms a failure when two nodes report it within the window, but never for one node', () => {
  const reports = new FailureReports()
  const silent = { heard: [], silent: [first] }
  expect(reports.add({ from: 'a', ...silent }, 0).addresses).toEqual([])
  expect(reports.add({ from: 'a', ...silent }, 1000).addresses).toEqual([])
  expect(reports.add({ from: 'b', ...silent }, 60_000).addresses).toEqual([])
  expect(reports.add({ from: 'a', ...silent }, 61_000)).toEqual({ addresses: [first], isSubnetWide: false })
})

it('does not confirm an address for which another node gets replies', () => {
  const reports = new FailureReports()
  reports.add({ from: 'a', heard: [first], silent: [] }, 0)
  reports.add({ from: 'b', heard: [], silent: [first, second] }, 1000)
  const confirmed = reports.add({ from: 'c', heard: [], silent: [first, second] }, 2000)
  expect(confirmed).toEqual({ addresses: [second], isSubnetWide: false })
})

it('treats several silent addresses without any reply as a subnet-wide failure', () => {
  const reports = new FailureReports()
  reports.add({ from: 'a', heard: [], silent: [first, second] }, 0)
  const confirmed = reports.add({ from: 'b', heard: [], silent: [first, second] }, 1000)
  expect(confirmed).toEqual({ addresses: [first, second], isSubnetWide: true })
})

it('replaces a report of a node only for the addresses that the node has probed again', () => {
  const reports = new FailureReports()
  reports.add({ from: 'a', heard: [], silent: [first] }, 0)
  reports.add({ from: 'a', heard: [], silent: [second] }, 1)
  expect(reports.add({ from: 'b', heard: [], silent: [first] }, 2).addresses).toEqual([first])
  reports.add({ from: 'a', heard: [second], silent: [] }, 3)
  expect(reports.add({ from: 'b', heard: [], silent: [second] }, 4).addresses).toEqual([])
})
