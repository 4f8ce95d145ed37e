import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { EventLog } from '../../../../packages/cli/src/dashboard/event-log.ts'
import { parseEndpoint } from '../../../../packages/cli/src/endpoint.ts'
import { readEvents } from '../../../../packages/cli/src/follow-events.ts'
import { commandLine } from '../../../../packages/cli/src/program.ts'
import { Printer } from '../../../../packages/cli/src/terminal.ts'
import { parseDhcpLeases } from '../../../../packages/host/src/dhcp/dhcp-lease-store.ts'
import { healthFailure } from '../../../../packages/host/src/health/grpc-probe.ts'
import { messageOf } from '../../../../packages/host/src/health/probe-result.ts'
import { coded, kindsOf, type Parser, textOf } from '../parser.ts'

const nowhere = new Printer({ print() {}, warn() {}, colour: false })

/** Parses the input as NUL-separated command-line arguments, without running the command. */
function words(bytes: Uint8Array): Promise<string> {
  return coded(() => {
    let chosen = 'nothing'
    try {
      commandLine(nowhere, () => {
        chosen = 'a command'
      }).parse(textOf(bytes).split('\0'), { from: 'user' })
    } catch (error) {
      const { code } = error as { readonly code?: unknown }
      if (typeof code === 'string' && code.startsWith('commander.')) return code
      throw error
    }
    return chosen
  })
}

/** Parses a lease file, and checks that each lease has the declared field types. */
function leaseFile(bytes: Uint8Array): string {
  const leases = parseDhcpLeases(bytes)
  for (const { address, prefixLength, router = '', server } of leases.values()) {
    assert(
      [address, router, server].every(field => typeof field === 'string'),
      'a field is not a string',
    )
    assert(
      Number.isInteger(prefixLength) && prefixLength >= 0 && prefixLength <= 128,
      'invalid prefix length',
    )
  }
  return `${Math.min(leases.size, 2)} leases`
}

/** Command-line arguments, the HTTP event stream, the lease file and gRPC health responses. */
export const programParsers: readonly Parser[] = [
  {
    name: 'command-line',
    read: words,
    words: [
      '\0',
      '--',
      '--json',
      '--help',
      'run',
      'plan',
      '--manifests',
      '--gossip-join',
      '--http',
      '-1',
      '\0',
    ],
  },
  {
    name: 'endpoint',
    read: bytes =>
      coded(() => (parseEndpoint('--http', textOf(bytes), 1).port > 0 ? 'an endpoint' : 'port 0')),
    words: ['[', ']', ':', '::', '%eth0', '65536', '127.0.0.1'],
  },
  {
    name: 'event-stream',
    read: bytes =>
      coded(async () => {
        async function* chunks(): AsyncGenerator<Uint8Array> {
          for (let at = 0; at < bytes.length; at += 50) yield bytes.subarray(at, at + 50)
        }
        const kinds: string[] = []
        for await (const { says } of readEvents(chunks(), 'the speaker')) kinds.push(says)
        return kindsOf(kinds)
      }),
    words: ['\n\n', 'event: ', 'data: ', 'id: ', 'null', '{"toString":0}'],
  },
  {
    name: 'last-event-id',
    read: bytes => {
      const log = new EventLog('epoch')
      log.append('move', {})
      return typeof log.sequenceOf(textOf(bytes))
    },
    words: ['epoch-', '-', '1'],
  },
  { name: 'dhcp-lease-file', read: leaseFile, words: ['null', '[]', '{"toString":0}', '"__proto__"', '-1'] },
  {
    name: 'grpc-health',
    read: bytes =>
      messageOf(healthFailure('127.0.0.1', 50051, { 'grpc-status': '0' }, Buffer.from(bytes)))?.replace(
        /\d+$/,
        'n',
      ) ?? 'serving',
    words: ['\x08', '\x01', '\0\0\0\0\x02'],
  },
]
