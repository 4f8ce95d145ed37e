import { collect, parseResource, type ServiceStatus } from '@carillon/core'
import { FakeClock } from '@carillon/core/testing'
import { ManifestReader } from '@carillon/core/unstable'
import { segmentsOf } from '@carillon/model/unstable'
import { locate } from '../../../../packages/core/src/source/locate.ts'
import { readElectionConfigMessage } from '../../../../packages/core/src/speaker/election/election-config-message.ts'
import { readDetails } from '../../../../packages/core/src/speaker/election/metadata/details.ts'
import { fitMetadata } from '../../../../packages/core/src/speaker/election/metadata/fit-metadata.ts'
import { unpackRanges } from '../../../../packages/core/src/speaker/election/metadata/packed-ranges.ts'
import { decodeOwnershipClaims } from '../../../../packages/core/src/speaker/election/ownership-claims.ts'
import { readFaults } from '../../../../packages/core/src/speaker/fault-message.ts'
import { readElectionConfig } from '../../../../packages/core/src/speaker/inputs/election-config/election-config.ts'
import { readMonitorMessage } from '../../../../packages/core/src/speaker/inputs/owner-checks/monitor-message.ts'
import { readOutcomes } from '../../../../packages/core/src/speaker/reports/outcomes/outcome-message.ts'
import { parseConfig } from '../../../../packages/model/src/config/parse-config.ts'
import { decodeNodeMetadata } from '../../../../packages/model/src/ownership/metadata-format.ts'
import { parseRecord } from '../../../../packages/runtime/src/util/record.ts'
import { readReportMessage } from '../../../../packages/speaker/src/queries/report-message.ts'
import { RouteFailures } from '../../../../packages/speaker/src/queries/route-failures.ts'
import { assertUnpolluted, kindsOf, type Parser, textOf } from '../parser.ts'

/** Reads the input as a peer's packed ranges, and as its details with one item per line, which it fits into metadata again. */
function ranges(bytes: Uint8Array): string {
  unpackRanges(textOf(bytes).slice(0, 512))
  const conditions = readDetails({ digest: '', items: textOf(bytes).split('\n') })
  const count = segmentsOf(conditions.lost ?? []).length
  return `${Math.min(count, 2)} ranges, ${fitMetadata({ ...conditions, knows: '' }).details ? 'compacted' : 'exact'}`
}

/** Delivers the input to a speaker that is waiting for the route state of node-b. */
async function routeState(bytes: Uint8Array): Promise<string> {
  const clock = new FakeClock()
  const recipients: string[] = []
  let deliver: (message: Uint8Array) => void = () => {}
  const failures = new RouteFailures({
    node: 'node-a',
    clock,
    routes: () => [],
    channel: {
      broadcast() {},
      sendTo: async node => void recipients.push(node),
      receive(handle) {
        deliver = handle
      },
    },
  })
  const announcements = [
    { protocol: 'bgp', node: 'node-b', prefix: '192.0.2.1/32', peer: 'router' },
    { protocol: 'layer2', node: 'node-b', address: '192.0.2.1', interfaces: ['eth0', 'eth1'] },
  ]
  const corrected = failures.correct([{ announcements, silent: [] } as unknown as ServiceStatus])
  deliver(bytes)
  clock.advance(1000)
  const [service] = await corrected
  assertUnpolluted()
  return `${recipients.length} sent, ${service?.silent.length} silent`
}

/** Parses the input as a message between speakers: election config, owner monitoring or failure report. */
function speakerMessage(bytes: Uint8Array): string {
  const record = parseRecord(bytes)
  if (!record) return 'nothing'
  const view = readElectionConfigMessage(record)
  const { items } = view ?? {}
  let read = view ? 'view' : 'none'
  try {
    if (items)
      read = kindsOf(readElectionConfig({ digest: '', items }).hosts.snapshot.nodes.map(({ kind }) => kind))
  } catch (error) {
    // These errors are how a malformed election config is rejected.
    if (!(error instanceof TypeError || error instanceof SyntaxError)) throw error
  }
  assertUnpolluted()
  return [read, readMonitorMessage(record)?.kind, readFaults(record)?.faults.length].join(' ')
}

/** Parses the input as a manifest file, through to a configuration and the lines of its problems. */
function manifests(path: string, bytes: Uint8Array): string {
  const files = [{ path, text: textOf(bytes) }]
  const documents = new ManifestReader().read(files)
  const snapshot = collect(
    documents.flatMap(({ resources }) => resources),
    documents.flatMap(({ problems }) => problems),
  )
  const { problems } = parseConfig(snapshot)
  assertUnpolluted()
  const fields = locate([...snapshot.problems, ...problems], files).map(
    ({ kind, field }) => `${kind} ${field.replace(/\d+/g, 'n')}`,
  )
  return `${documents.length > 3 ? 'many' : documents.length} documents: ${kindsOf(fields).slice(0, 500)}`
}

const words: readonly string[] = [
  ...[
    'kind: ',
    'metadata: ',
    'spec: ',
    'addresses: ',
    '- ',
    '---\n',
    '{}',
    '[]',
    'null',
    '~',
    '!!map ',
    '|\n',
    '>\n',
  ],
  ...[
    '&a ',
    '*a',
    '<<: ',
    '? ',
    '__proto__',
    'constructor',
    '10.0.0.0/8',
    '::/0',
    '-1',
    '0x7f',
    '1e9',
    '.inf',
    '.nan',
  ],
]

/** Parses the input as one JSON resource. */
function resource(bytes: Uint8Array): string {
  let value: unknown
  try {
    value = JSON.parse(textOf(bytes))
  } catch {
    return 'no JSON'
  }
  const parsed = parseResource(value)
  assertUnpolluted()
  return parsed === undefined
    ? 'none of ours'
    : `${parsed.resource?.kind} ${kindsOf(parsed.problems.map(({ field }) => field.replace(/\d+/g, 'n'))).slice(0, 300)}`
}

/** Manifests, and the messages that speakers send on top of gossip. */
export const resourceParsers: readonly Parser[] = [
  { name: 'manifest-yaml', read: bytes => manifests('a.yaml', bytes), words },
  {
    name: 'manifest-json',
    read: bytes => manifests('a.json', bytes),
    words: ['"__proto__"', '"List"', '"items"', '[', ']', '{', '}'],
  },
  { name: 'resource', read: resource, words: ['"__proto__"', '"constructor"', 'null', '[]', '{}', '1e400'] },
  {
    name: 'claims',
    read: bytes => {
      const claims = decodeOwnershipClaims(bytes)
      assertUnpolluted()
      return claims.length > 0 ? 'claims' : 'none'
    },
  },
  {
    name: 'node-metadata',
    read: bytes => {
      const metadata = decodeNodeMetadata(bytes)
      assertUnpolluted()
      return metadata ? kindsOf(Object.keys(metadata)) : 'foreign'
    },
    words: ['"__proto__"', '"lost"', '"unserved"', '"unable"', '"without"', 'null', '[]', '{}'],
  },
  {
    name: 'speaker-message',
    read: speakerMessage,
    words: ['"view"', '"items"', '"witness"', '"inquiry"', '"silent"', '"faults"', '"from"', '"lostPeers"'],
  },
  { name: 'compact-ranges', read: ranges, words: ['\n', '-', '/', '/0', '::', '::ffff:', 'null', '[]'] },
  {
    name: 'route-state',
    read: routeState,
    words: ['"failing"', '"failures"', '"partial"', '"via"', 'null', '[]', '{"toString":0}'],
  },
  {
    name: 'outcomes',
    read: bytes =>
      kindsOf(
        [...(readOutcomes(parseRecord(bytes) ?? {})?.outcomes.values() ?? [])].map(({ state }) => state),
      ),
    words: ['"failed"', '"pending"', '"contested"', 'null', '[]', '[[]]'],
  },
  {
    name: 'page-words',
    read: bytes => {
      const record = parseRecord(bytes)
      const word = record && readReportMessage(record)
      assertUnpolluted()
      return word?.says ?? 'nothing'
    },
    words: ['"says"', '"ask"', '"report"', '"node"', '__proto__'],
  },
]
