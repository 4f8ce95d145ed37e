import {
  announcerContext,
  defineAnnouncer,
  elect,
  failoverOrder,
  followInformer,
  informerSource,
  ManifestSource,
  MemorySource,
  manifestsOnDisk,
  Speaker,
} from '@carillon/core'
import { Lease } from '@carillon/dhcp'
import { connect } from '@carillon/kubernetes'
import { Allocator } from '@carillon/model'
import { migrate } from '@carillon/openelb'
import { Address4, Address6 } from 'ip-address'
import { expect } from 'vitest'
import { host, js, type Row, throws, works } from './row.ts'

const ip = '10.0.0.100'
const nodes = ['node-c', 'node-b', 'node-a']
const definition = { name: 'dns', claim: (): void => {} }
const files = { read: async () => [], watch: async () => async () => {} }
const manifests = (options: object = {}): ManifestSource =>
  new ManifestSource({ files, clock: host().clock, ...options })
const typo = 'a misspelled option'

export const coreRows: Row[] = [
  works('elect', 'an address object', () => expect(elect(new Address4(ip), nodes)).toBe('node-a')),
  works('failoverOrder', 'an address object', () =>
    expect(failoverOrder(new Address6('2001:DB8:0::1'), [...'abcdefgh'])).toEqual(
      failoverOrder('2001:db8::1', [...'abcdefgh']),
    ),
  ),
  works('elect', 'a numeric string', () =>
    expect(
      elect(
        ip,
        js([
          { node: 'a', score: '9' },
          { node: 'b', score: '10' },
        ]),
      ),
    ).toBe('b'),
  ),
  throws('elect', 'an undefined address', 'TypeError address must be', () => elect(js(undefined), nodes)),
  throws('elect', 'text for a list', 'TypeError candidates must be', () => elect(ip, 'node-a')),
  throws('elect', 'members for candidates', 'TypeError candidates[0]', () => elect(ip, js([{ name: 'a' }]))),
  throws('announcerContext', typo, 'TypeError "node"', () => announcerContext(js({ ...host(), name: 'a' }))),
  throws('defineAnnouncer', typo, 'BAD_OPTIONS did you mean timeoutMs', () =>
    defineAnnouncer(js({ ...definition, timeoutMS: 1 })),
  ),
  throws('defineAnnouncer', 'a numeric string', 'BAD_OPTIONS timeoutMs must be', () =>
    defineAnnouncer({ ...definition, timeoutMs: js('1') }),
  ),
  works('defineAnnouncer', 'an address object, a second close, and a call after it', async () => {
    const claimed: string[] = []
    const create = defineAnnouncer({ name: 'dns', claim: address => claimed.push(address) })
    const announcer = create(announcerContext({ ...host(), node: 'a' }))
    await announcer.start()
    announcer.announce([new Address6('2001:DB8:0::1')])
    await announcer.close()
    await announcer.close()
    announcer.announce([ip])
    expect(claimed).toEqual(['2001:db8::1'])
  }),
  throws('followInformer', typo, 'TypeError did you mean "log"', () =>
    followInformer(js({}), () => {}, js({ logger: console })),
  ),
  throws('informerSource', typo, 'TypeError did you mean "log"', () =>
    informerSource([], js({ logger: console })),
  ),
  throws('ManifestSource', typo, 'TypeError "rereadMs"', () => manifests({ rereadMS: 0 })),
  throws('ManifestSource', 'paths for files', 'TypeError files must be', () =>
    manifests({ files: ['manifests'] }),
  ),
  throws('manifestsOnDisk', typo, 'TypeError "recursive"', () => manifestsOnDisk([], js({ recursiv: true }))),
  throws('manifestsOnDisk', 'text for a switch', 'TypeError recursive must be', () =>
    manifestsOnDisk([], { recursive: js('no') }),
  ),
  throws(
    'Speaker',
    'text for a switch',
    'TypeError standalone must be',
    () => new Speaker(js({ standalone: 'false' })),
  ),
  throws('Allocator', typo, 'TypeError "standalone"', () => new Allocator(js({ standAlone: true }))),
  throws('connect', typo, 'TypeError "context"', () => connect(js({ kubeconfig: 'missing', contxt: 'a' }))),
  throws('Lease.open', typo, 'TypeError "hostName"', () =>
    Lease.open(js({ ...host(), identifier: 'a', hostname: 'a' })),
  ),
  throws('migrate', typo, 'TypeError "namespace"', () => migrate([], js({ namespce: 'a' }))),
  throws('manifestsOnDisk', 'text for a list', 'TypeError paths must be', () =>
    manifestsOnDisk(js('manifests')),
  ),
  works('MemorySource', 'text for objects', () =>
    expect(new MemorySource(js('kind: Service')).current().problems).toMatchObject([{ code: 'notAnObject' }]),
  ),
  works('ManifestSource and MemorySource', 'a second close, and a call after it', async () => {
    for (const source of [manifests(), new MemorySource()]) {
      await source.start()
      await source.close()
      await source.close()
      expect(source.current().pools).toEqual([])
    }
  }),
]
