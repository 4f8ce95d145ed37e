import { randomBytes } from 'node:crypto'
import type { Problem } from '@carillon/core'
import type { PlanDocument } from '@carillon/model'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { asYaml, carillon, planOf, runOnFiles } from './carillon.ts'
import { endpoint, l2, node, pool, secret, service, slice, v4 } from './manifests.ts'

const cluster = [
  pool('a', ['10.0.0.0/29']),
  l2(),
  node('node-a'),
  service('web'),
  slice('web', [endpoint('node-a')]),
]

/** Returns the JSON plan for these files. Equivalent inputs must produce identical text. */
async function planned(files: Readonly<Record<string, string>>): Promise<string> {
  return (await runOnFiles(files, 'plan', '--json')).out
}

describe('manifest input', () => {
  const list = (kind: string, items: readonly object[], apiVersion = 'v1'): object => ({
    apiVersion,
    kind,
    items,
  })
  const [thePool, ...others] = cluster
  const ways: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    'in one file per object': Object.fromEntries(cluster.map((one, i) => [`${i}.yaml`, asYaml([one])])),
    'as JSON files': Object.fromEntries(cluster.map((one, i) => [`${i}.json`, JSON.stringify(one)])),
    'as a List': { 'list.yml': asYaml([list('List', cluster)]) },
    'as a JSON List': { 'list.json': JSON.stringify(list('List', cluster), null, 2) },
    'as nested Lists': { 'list.json': JSON.stringify(list('List', [list('List', cluster)])) },
    'as a typed list whose items have no kind or apiVersion': {
      'pools.json': JSON.stringify(
        list(
          'IPAddressPoolList',
          [{ ...thePool, kind: undefined, apiVersion: undefined }],
          'metallb.io/v1beta1',
        ),
      ),
      'rest.yaml': asYaml(others),
    },
    'with CRLF line endings and a byte order mark': {
      'all.yaml': `\ufeff${asYaml(cluster).replaceAll('\n', '\r\n')}`,
    },
    'with comments, empty documents and document end markers': {
      'all.yaml': `# first\n---\n---\n${asYaml(cluster).replaceAll('---\n', '...\n--- # next\n')}---\n# last\n`,
    },
    'alongside objects of unrelated kinds': {
      'all.yaml': asYaml([
        ...cluster,
        { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'x' } },
      ]),
    },
    'alongside hidden and non-manifest files': {
      'all.yaml': asYaml(cluster),
      'README.md': '# no',
      '.hidden.yaml': 'no: [',
    },
    'with a merge key': {
      'all.yaml': `${asYaml(others)}---\napiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: { name: a }\nspec: { <<: { addresses: [10.0.0.0/29] } }\n`,
    },
  }
  it.each(Object.entries(ways))('produces the same plan for manifests %s', async (_, files) => {
    expect(await planned(files)).toBe(await planned({ 'all.yaml': asYaml(cluster) }))
  })

  it('accepts metallb.io objects in any namespace', async () => {
    const elsewhere = cluster.map(one => ({
      ...one,
      metadata: { ...(one.metadata as object), namespace: 'default' },
    }))
    expect(await planned({ 'all.yaml': asYaml(elsewhere) })).toBe(
      await planned({ 'all.yaml': asYaml(cluster) }),
    )
  })

  it.each([
    ['a Service', service('web'), 'Service/default/web'],
    [
      'a Service with an implicit namespace',
      { ...service('web'), metadata: { name: 'web' } },
      'Service/default/web',
    ],
    ['a Node', node('node-a'), 'Node//node-a'],
    ['an EndpointSlice', slice('web', []), 'EndpointSlice/default/web-1'],
    ['a pool of another namespace', pool('a', ['10.1.0.0/24'], {}, {}), 'IPAddressPool//a'],
  ])('reports a duplicate of %s by name and uses the first definition', async (_, again, expected) => {
    const { services, pools } = await planOf(cluster)
    const { code, problems, ...rest } = await planOf([...cluster, again])
    expect(code).toBe(1)
    expect(problems.map(({ kind, namespace, name }) => `${kind}/${namespace ?? ''}/${name}`)).toEqual([
      expected,
    ])
    expect(services).toMatchObject([{ addresses: ['10.0.0.0'], announcements: [{ node: 'node-a' }] }])
    expect(rest).toEqual({ services, pools })
  })
})

describe('carillon plan: output', () => {
  it.each(['', '{"apiVersion":"v1","kind":"List","items":[]}', 'apiVersion: apps/v1\nkind: Deployment\n'])(
    'warns if the input has no relevant objects: %j',
    async content => {
      for (const command of ['plan', 'validate'] as const) {
        const { code, err } = await runOnFiles({ 'cluster.json': content }, command)
        expect([code, err]).toEqual([0, expect.stringContaining('there are no Kubernetes objects')])
      }
      const { err } = await runOnFiles({ 'cluster.yaml': asYaml([pool('p', ['10.0.0.0/24'])]) }, 'plan')
      expect(err).toBe('')
    },
  )

  it('sorts the output and uses null for absent values', async () => {
    const plan = await planOf([
      pool('p', ['192.168.1.240/31']),
      l2({ interfaces: ['eth1', 'eth0'] }),
      node('node-b'),
      node('node-a'),
      service('b', { namespace: 'x', spec: { type: 'ClusterIP' } }),
      service('b', { asks: { loadBalancerIPs: '192.168.1.240' } }),
      service('a', { asks: { loadBalancerIPs: '10.1.1.1' } }),
      slice('b', [endpoint('node-b')]),
    ])
    expect(plan).toEqual({
      code: 0,
      services: [
        {
          namespace: 'default',
          name: 'a',
          state: 'pending',
          addresses: [],
          pool: null,
          reason: { code: 'AllocationFailed', message: expect.stringContaining('10.1.1.1') },
          announcements: [],
          silent: [],
        },
        {
          namespace: 'default',
          name: 'b',
          state: 'assigned',
          addresses: ['192.168.1.240'],
          pool: 'p',
          reason: null,
          announcements: [
            { protocol: 'layer2', address: '192.168.1.240', node: 'node-a', interfaces: ['eth0', 'eth1'] },
          ],
          silent: [{ protocol: 'layer2', node: 'node-b', because: 'notOwner' }],
        },
        {
          namespace: 'x',
          name: 'b',
          state: 'ignored',
          addresses: [],
          pool: null,
          reason: { code: 'notLoadBalancer', message: expect.any(String) },
          announcements: [],
          silent: [],
        },
      ],
      pools: [{ name: 'p', assignedIPv4: 1, assignedIPv6: 0, availableIPv4: 1, availableIPv6: 0 }],
      problems: [],
    })
  })

  it('prints empty lists for empty input', async () => {
    expect(await planOf([])).toEqual({ code: 0, services: [], pools: [], problems: [] })
  })

  it('reports the severity, kind, name, field, message, code and location of a problem', async () => {
    const { code, problems } = await planOf([pool('p', ['x']), service('web')])
    expect(code).toBe(1)
    expect(problems).toEqual([
      {
        severity: 'error',
        kind: 'IPAddressPool',
        name: 'p',
        field: 'spec.addresses[0]',
        message: expect.any(String),
        code: 'badValue',
        place: { file: expect.stringMatching(/all\.yaml$/), line: 2, column: expect.any(Number) },
      },
    ])
  })

  it('exits with code 1 even if only a Service is invalid', async () => {
    const { code, problems } = await planOf([pool('p', ['10.0.0.0/29']), { ...service('web'), spec: 'x' }])
    expect(code).toBe(1)
    expect(problems).toMatchObject([{ kind: 'Service', namespace: 'default', name: 'web', field: 'spec' }])
  })
})

describe('usage errors', () => {
  beforeEach(
    () => void vi.spyOn(process, 'stdin', 'get').mockReturnValue({ isTTY: true } as typeof process.stdin),
  )
  afterEach(() => vi.restoreAllMocks())

  it.each([
    ['no manifests', ['plan']],
    ['an unknown option', ['plan', '--manifests', '.', '--what']],
    ['an unknown command', ['plot']],
    ['an option without its value', ['plan', '--manifests']],
    ['an extra argument', ['status', 'more']],
    ['names without commas', ['plan', '.', '--alive', 'node-a', 'node-b']],
    ['no manifests to validate', ['validate']],
  ])('prints one line and exits with code 2 for %s', async (_, argv) => {
    const { code, out, err } = await carillon(...argv)
    expect(code).toBe(2)
    expect(out).toBe('')
    expect(err.trim().split('\n')).toHaveLength(1)
  })

  it('names a missing path in one line and exits with code 1', async () => {
    const { code, out, err } = await carillon('plan', '--manifests', '/nowhere/at/all', '--json')
    expect({ code, out }).toEqual({ code: 1, out: '' })
    expect(err).toMatch(/^carillon: .*\/nowhere\/at\/all.*$/)
  })
})

describe('hostile manifests', () => {
  const head = 'apiVersion: v1\nkind: Node\nmetadata: { name: n }\n'
  const bomb = ['a: &a [x, x, x, x, x, x, x, x, x]'].concat(
    [...'bcdefghij'].map(
      (name, i) => `${name}: &${name} [${Array(9).fill(`*${'abcdefghi'[i]}`).join(', ')}]`,
    ),
  )
  const refused: Readonly<Record<string, readonly [string | Uint8Array, RegExp, line?: number]>> = {
    'an alias bomb': [`${bomb.join('\n')}\n${head}`, /aliases .* expand to too many values/],
    'deeply nested lists': [
      `${head}x: ${'['.repeat(20_000)}${']'.repeat(20_000)}\n`,
      /nests deeper than 200 levels/,
    ],
    'deeply nested maps': [
      head + Array.from({ length: 1000 }, (_, i) => `${' '.repeat(i)}a:\n`).join(''),
      /nests deeper than 200 levels/,
    ],
    'deeply nested JSON': [
      `{"apiVersion":"v1","kind":"Node","metadata":{"name":"n"},"x":${'['.repeat(100_000)}${']'.repeat(100_000)}}`,
      /nests deeper than 200 levels/,
    ],
    'deeply nested List objects': [
      `${'{"apiVersion":"v1","kind":"List","items":['.repeat(3000)}${']}'.repeat(3000)}`,
      /nests deeper than 200 levels/,
    ],
    'random bytes': [Buffer.concat([Buffer.from('a: \xff', 'latin1'), randomBytes(100_000)]), /UTF-8/, 1],
    zeros: [new Uint8Array(100_000), /UTF-8/, 1],
    'Latin-1 text': [Buffer.from(`${head}# f\xfcr\n`, 'latin1'), /UTF-8/, 4],
    'a self-referencing structure': ['&a [*a]', /anchor/, 1],
    'an alias without an anchor': ['apiVersion: v1\nkind: Node\nmetadata: *a\n', /anchor/, 3],
    tabs: ['apiVersion: v1\n\tkind: Node\n', /tab/, 2],
    'a duplicate key': ['apiVersion: v1\nkind: Node\nkind: Node\n', /"kind" twice/, 3],
    'plain text': ['hello', /not a Kubernetes object/],
    'a megabyte of text': ['x'.repeat(1_000_000), /not a Kubernetes object/],
    'a name of a megabyte': [
      `apiVersion: metallb.io/v1beta1\nkind: L2Advertisement\nmetadata: { name: ${'a.'.repeat(500_000)}a }\n`,
      /lower case/,
    ],
    'a duration of a megabyte': [
      asYaml([
        {
          apiVersion: 'metallb.io/v1beta2',
          kind: 'BGPPeer',
          metadata: { name: 'x' },
          spec: { myASN: 1, peerASN: 2, peerAddress: '10.0.0.1', holdTime: '1'.repeat(1_000_000) },
        },
      ]),
      /duration/,
    ],
  }
  it.each(Object.entries(refused))(
    'rejects %s with a readable error',
    async (_, [content, expected, line]) => {
      const { code, out } = await runOnFiles({ 'bad.yaml': content }, 'plan', '--json')
      const { services, problems } = JSON.parse(out) as PlanDocument
      expect({ code, services }).toEqual({ code: 1, services: [] })
      expect(problems.map(({ message }: Problem) => message).join('\n')).toMatch(expected)
      if (line !== undefined) expect(problems[0]?.place?.line).toBe(line)
    },
  )

  const taken: Readonly<Record<string, string>> = {
    'a Secret of ten megabytes': JSON.stringify(secret('s', 'Opaque', { x: 'A'.repeat(10_000_000) })),
    'kinds and names that are properties of Object.prototype': JSON.stringify({
      apiVersion: 'v1',
      kind: 'List',
      items: [
        { apiVersion: 'v1', kind: '__proto__' },
        { apiVersion: '__proto__', kind: 'constructor' },
        { apiVersion: 'v1', kind: 'toString' },
      ],
    }),
  }
  it.each(Object.entries(taken))('accepts %s', async (_, content) => {
    expect((await runOnFiles({ 'odd.json': content }, 'plan', '--json')).code).toBe(0)
  })

  it('manifests cannot pollute prototypes', async () => {
    const text = asYaml([pool('a', ['10.0.0.0/29']), service('constructor', { clusterIPs: v4 })])
      .replaceAll('"labels":{}', '"labels":{"__proto__":"x","constructor":"y","hasOwnProperty":"z"}')
      .replaceAll('"annotations":{}', '"annotations":{"__proto__":{"polluted":1}}')
    for (const name of ['all.yaml', 'all.json']) {
      await runOnFiles(
        {
          [name]: name.endsWith('json')
            ? '{"__proto__":{"polluted":1},"apiVersion":"v1","kind":"Node","metadata":{"name":"n","__proto__":{"polluted":1}}}'
            : text,
        },
        'plan',
        '--json',
      )
    }
    expect(({} as { polluted?: number }).polluted).toBeUndefined()
    const { services } = await planOf([
      pool('a', ['10.0.0.0/29']),
      service('constructor', { asks: { 'address-pool': 'constructor' } }),
      service('tostring', { labels: { constructor: 'x' } }),
    ])
    expect(services.map(({ state }) => state)).toEqual(['pending', 'assigned'])
  })
})

it('ignores kustomization files in a manifest directory, under each of their names', async () => {
  const node = 'apiVersion: v1\nkind: Node\nmetadata: { name: node-a }\n'
  for (const name of ['kustomization.yaml', 'kustomization.yml', 'Kustomization']) {
    const { code, out, err } = await runOnFiles(
      { 'a.yaml': node, [name]: 'kind: Kustomization\n' },
      'validate',
    )
    expect([code, out, err], name).toEqual([0, 'valid', ''])
  }
})
