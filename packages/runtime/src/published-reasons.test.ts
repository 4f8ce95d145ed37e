import { expect, it } from 'vitest'
import {
  answerReasons,
  forwardingSigns,
  isDeclined,
  isIsolatedReason,
  isKernelRefusalReason,
  isolatedReason,
  kernelRefusalReason,
  missingCapabilityIn,
  signOf,
} from './published-reasons.ts'

// Released speakers send and recognize these texts. A change here breaks a cluster with mixed versions.

it.each([
  ['apiServer', 'it has lost the API server, which its peers still reach'],
  ['notReady', 'its Node is not Ready'],
  ['kubeProxy', 'its kube-proxy has stopped answering on port 10256'],
  ['booting', 'its Pod network does not work yet after the boot'],
] as const)('sends the sign %s, and recognizes its first 30 characters', (sign, text) => {
  expect(forwardingSigns[sign]).toBe(text)
  expect(signOf(text.slice(0, 30))).toBe(sign)
})

it('sends and recognizes an isolation', () => {
  expect(isolatedReason).toBe('it hears no other node, and is configured to stay silent when isolated')
  expect(isIsolatedReason('it hears no other node')).toBe(true)
})

it('sends and recognizes a refusal of the kernel', () => {
  expect(kernelRefusalReason('addresses')).toBe('the kernel refuses addresses')
  expect(isKernelRefusalReason('the kernel refuses addresses')).toBe(true)
})

it('recognizes a missing capability', () => {
  expect(missingCapabilityIn('raw sockets need CAP_NET_RAW')).toBe('CAP_NET_RAW')
})

it.each([
  [answerReasons.http('http://db/primary', 503), 'http://db/primary answers 503'],
  [answerReasons.command('/bin/false', 1), '/bin/false exited with code 1'],
  [answerReasons.tcp('db', 5432), 'port 5432 of db refuses connections'],
  [answerReasons.grpc('db', 50, 'reports', 'NOT_SERVING'), 'gRPC on port 50 of db reports NOT_SERVING'],
  [
    answerReasons.grpc('db', 50, 'answers', 'with gRPC status 5: '),
    'gRPC on port 50 of db answers with gRPC status 5: ',
  ],
])('sends and recognizes the answer %s', (sent, text) => {
  expect(sent).toBe(text)
  expect(isDeclined(text)).toBe(true)
})

it.each([
  'http://db/primary refuses connections',
  'gRPC on port 50 of db refuses connections',
  'port 5432 of db does not answer within 2000 ms',
  '/bin/check was killed by SIGKILL',
])('recognizes nothing in "%s"', text => {
  expect([isDeclined, signOf, isIsolatedReason, isKernelRefusalReason].some(test => test(text))).toBe(false)
})
