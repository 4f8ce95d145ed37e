import type { Problem } from '@carillon/core'
import { describe, expect, it } from 'vitest'
import { runOnFiles } from './carillon.ts'

/** A valid configuration. Each case below introduces one mistake into it. */
const validConfig = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: lan
  namespace: metallb-system
spec:
  addresses:
    - 192.168.1.240/28
  autoAssign: true
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: home
  namespace: metallb-system
spec:
  ipAddressPools:
    - lan
  nodeSelectors:
    - matchLabels:
        rack: a
  interfaces: [eth0]
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata:
  name: net
  namespace: metallb-system
spec:
  localPref: 100
  communities: ['65000:1']
  peers: [tor]
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: tor
  namespace: metallb-system
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: 192.168.1.1
  holdTime: 90s
  bfdProfile: quick
  passwordSecret:
    name: tor
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: quick
  namespace: metallb-system
spec:
  transmitInterval: 300
---
apiVersion: v1
kind: Secret
metadata:
  name: tor
  namespace: metallb-system
type: kubernetes.io/basic-auth
data:
  password: c2VjcmV0
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    metallb.io/loadBalancerIPs: 192.168.1.241
spec:
  type: LoadBalancer
  externalTrafficPolicy: Cluster
  ipFamilyPolicy: SingleStack
  selector:
    app: web
  ports:
    - port: 80
      protocol: TCP
`

/** The text to replace, its replacement, and the expected problem: code, field and a fragment of the message. */
type Mistake = readonly [found: string, instead: string, code: Problem['code'], field: string, says: string]

const mistakes: Readonly<Record<string, readonly Mistake[]>> = {
  'syntax errors': [
    ['  addresses:\n', '\taddresses:\n', 'syntax', '', 'tab'],
    ['type: LoadBalancer', 'type LoadBalancer', 'syntax', '', 'colon'],
    ["['65000:1']", "['65000:1'", 'syntax', '', 'bracket'],
    ['rack: a\n', 'rack: "a\n', 'syntax', '', 'quote'],
    ['---\napiVersion: v1\nkind: Secret', 'apiVersion: v1\nkind: Secret', 'duplicateKey', '', '---'],
    [
      '  autoAssign: true\n',
      '  autoAssign: true\n  autoAssign: false\n',
      'duplicateKey',
      'spec.autoAssign',
      'duplicate key',
    ],
    ['kind: Service\n', '', 'notAnObject', '', 'kind'],
  ],
  'unknown kinds': [
    ['kind: IPAddressPool', 'kind: IPAdressPool', 'unknownKind', 'kind', 'IPAddressPool'],
    ['metallb.io/v1beta2', 'metallb.io/v1', 'unknownKind', 'apiVersion', 'metallb.io/v1beta2'],
    ['kind: IPAddressPool', 'kind: AddressPool', 'oldFormat', 'kind', 'IPAddressPool'],
  ],
  'misspelled fields': [
    ['  addresses:', '  adresses:', 'unknownField', 'spec.adresses', 'spec.addresses'],
    ['autoAssign', 'autoassign', 'unknownField', 'spec.autoassign', 'spec.autoAssign'],
    [
      'ipAddressPools:\n    - lan',
      'ipAddressPool: lan',
      'unknownField',
      'spec.ipAddressPool',
      'ipAddressPools',
    ],
    ['ipAddressPools', 'ipaddressPools', 'unknownField', 'spec.ipaddressPools', 'spec.ipAddressPools'],
    ['matchLabels:\n        rack', 'rack', 'unknownField', 'spec.nodeSelectors[0].rack', 'matchLabels'],
    ['interfaces', 'interface', 'unknownField', 'spec.interface', 'spec.interfaces'],
    ['peerASN', 'peerAS', 'unknownField', 'spec.peerAS', 'spec.peerASN'],
    [
      'externalTrafficPolicy',
      'externalTraficPolicy',
      'unknownField',
      'spec.externalTraficPolicy',
      'did you mean',
    ],
    ['      protocol: TCP', '      protocoll: TCP', 'unknownField', 'spec.ports[0].protocoll', 'protocol'],
    ['  type: LoadBalancer\n', '  Type: LoadBalancer\n', 'unknownField', 'spec.Type', 'spec.type'],
  ],
  'wrong value types': [
    ['\n    - 192.168.1.240/28', ' 192.168.1.240/28', 'wrongType', 'spec.addresses', 'list'],
    ['autoAssign: true', 'autoAssign: "yes"', 'wrongType', 'spec.autoAssign', 'true or false'],
    ['[eth0]', 'eth0', 'wrongType', 'spec.interfaces', 'list'],
    ['myASN: 64512', 'myASN: "64512"', 'wrongType', 'spec.myASN', 'number'],
    ['holdTime: 90s', 'holdTime: 90', 'wrongType', 'spec.holdTime', '90s'],
    ['passwordSecret:\n    name: tor', 'passwordSecret: tor', 'wrongType', 'spec.passwordSecret', 'object'],
    ['port: 80', 'port: "80"', 'wrongType', 'spec.ports[0].port', 'number'],
    ['\n    - port: 80\n      protocol: TCP', ' 80', 'wrongType', 'spec.ports', 'list'],
    ['app: web', 'app: 5', 'wrongType', 'spec.selector.app', 'text'],
    ['rack: a', 'rack: true', 'wrongType', 'spec.nodeSelectors[0].matchLabels.rack', 'text'],
  ],
  'invalid values': [
    ['240/28', '240', 'badValue', 'spec.addresses[0]', 'such as'],
    ['240/28', '240/33', 'badValue', 'spec.addresses[0]', '32'],
    ['240/28', '250-192.168.1.240', 'badValue', 'spec.addresses[0]', 'ends before it starts'],
    ['240/28', '240\u2013192.168.1.250', 'badValue', 'spec.addresses[0]', 'such as'],
    ['240/28', '240-250', 'badValue', 'spec.addresses[0]', 'such as'],
    ['240/28', '300/28', 'badValue', 'spec.addresses[0]', 'such as'],
    ['192.168.1.240/28', '2001:db8::', 'badValue', 'spec.addresses[0]', 'such as'],
    ['192.168.1.240/28', '192.168.1.240-fd00::1', 'badValue', 'spec.addresses[0]', 'IPv4 and IPv6'],
    ['[eth0]', '["eth*"]', 'badValue', 'spec.interfaces[0]', 'eth0'],
    ['65000:1', '65000:70000', 'badValue', 'spec.communities[0]', 'such as'],
    ['myASN: 64512', 'myASN: 6451200000', 'badValue', 'spec.myASN', '4294967295'],
    ['holdTime: 90s', 'holdTime: 90 seconds', 'badValue', 'spec.holdTime', 'such as'],
    ['holdTime: 90s', 'holdTime: 1s', 'badValue', 'spec.holdTime', '3s'],
    ['peerAddress: 192.168.1.1', 'peerAddress: tor.example', 'badValue', 'spec.peerAddress', 'such as'],
    ['transmitInterval: 300', 'transmitInterval: 5', 'badValue', 'spec.transmitInterval', '10'],
    ['password: c2VjcmV0', 'password: secret!', 'badValue', 'data.password', 'base64'],
    ['  name: lan\n', '  name: Lan_1\n', 'badValue', 'metadata.name', 'lower case'],
    ['rack: a', 'rack: a/b', 'badValue', 'spec.nodeSelectors[0].matchLabels.rack', 'label'],
    ['type: LoadBalancer', 'type: Loadbalancer', 'badValue', 'spec.type', 'LoadBalancer'],
    ['Policy: Cluster', 'Policy: local', 'badValue', 'spec.externalTrafficPolicy', 'Local'],
    ['SingleStack', 'DualStack', 'badValue', 'spec.ipFamilyPolicy', 'PreferDualStack'],
    ['protocol: TCP', 'protocol: tcp', 'badValue', 'spec.ports[0].protocol', 'TCP'],
    ['port: 80', 'port: 80000', 'badValue', 'spec.ports[0].port', '65535'],
  ],
  'missing fields and objects': [
    ['\n  addresses:\n    - 192.168.1.240/28', '', 'missingField', 'spec.addresses', 'required'],
    ['  peerAddress: 192.168.1.1\n', '', 'missingField', 'spec.peerAddress', 'peerAddress'],
    ['    - port: 80\n      protocol', '    - protocol', 'missingField', 'spec.ports[0].port', 'required'],
    ['  name: home\n', '', 'missingField', 'metadata.name', 'required'],
    ['- lan', '- lam', 'missingObject', 'spec.ipAddressPools[0]', 'did you mean "lan"'],
    ['- lan', '- office', 'missingObject', 'spec.ipAddressPools[0]', 'there is no IPAddressPool "office"'],
    ['[tor]', '[spine]', 'missingObject', 'spec.peers[0]', 'there is no BGPPeer "spine"'],
    ["['65000:1']", '[vip]', 'missingObject', 'spec.communities[0]', 'vip'],
    ['bfdProfile: quick', 'bfdProfile: quik', 'missingObject', 'spec.bfdProfile', 'did you mean "quick"'],
    ['    name: tor\n', '    name: tar\n', 'missingObject', 'spec.passwordSecret.name', 'Secret "tar"'],
  ],
  'annotations without effect': [
    [
      'loadBalancerIPs',
      'loadBalancerIP',
      'noEffect',
      'metadata.annotations["metallb.io/loadBalancerIP"]',
      'loadBalancerIPs',
    ],
    [
      'metallb.io/loadB',
      'kube-vip.io/loadb',
      'oldFormat',
      'metadata.annotations["kube-vip.io/loadbalancerIPs"]',
      'metallb.io/loadBalancerIPs',
    ],
  ],
}

const problemsOf = async (text: string): Promise<readonly Problem[]> => {
  const { out } = await runOnFiles({ 'all.yaml': text }, 'validate', '--json')
  return (JSON.parse(out) as { readonly problems: readonly Problem[] }).problems
}

it('reports no problems for a valid configuration', async () => {
  expect(await problemsOf(validConfig)).toEqual([])
})

describe.each(Object.entries(mistakes))('carillon validate: %s', (_, rows) => {
  it.each(rows)(
    'reports the problem when %j is replaced by %j',
    async (found, replacement, code, field, messagePart) => {
      expect(validConfig).toContain(found)
      const text = validConfig.replace(found, replacement)
      const problem = (await problemsOf(text)).find(one => one.code === code)
      expect(problem).toMatchObject({ code, field, message: expect.stringContaining(messagePart) })
    },
  )
})

/** Codes of problems that concern a single object, regardless of other objects. */
const singleObjectCodes = new Set(['wrongType', 'badValue', 'missingField', 'unknownField', 'unknownKind'])

/** Returns the single-object problems that `carillon validate` reports for `object`. */
const read = async (object: object): Promise<readonly string[]> =>
  (await problemsOf(JSON.stringify(object)))
    .filter(({ code = '' }) => singleObjectCodes.has(code))
    .map(({ severity, code, field, message }) => `${severity} ${code} ${field}: ${message}`)

const metallb = (kind: string, spec: object | undefined, rest: object = {}) => ({
  apiVersion: kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1',
  kind,
  metadata: { name: 'first' },
  ...(spec && { spec }),
  ...rest,
})
const service = (spec: object, rest: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec,
  ...rest,
})
const peer = (spec: object) => metallb('BGPPeer', { myASN: 1, peerASN: 2, peerAddress: '192.0.2.1', ...spec })

it.each<[object, ...string[]]>([
  // Wrong type: the message names the expected type and gives an example.
  [
    metallb('IPAddressPool', { addresses: '192.0.2.0/24' }),
    'error wrongType spec.addresses: must be a list, not text: use a value such as [192.0.2.0/24]',
  ],
  [
    metallb('IPAddressPool', { addresses: [{ '2001:db8:': null }] }),
    'error badValue spec.addresses[0]: "2001:db8::" is not a valid address block: use a value such as 192.0.2.0/24 or 192.0.2.10-192.0.2.20',
  ],
  [
    service({ loadBalancerIP: { '2001:db8:': null } }),
    'error badValue spec.loadBalancerIP: put 2001:db8:: in quotes, as it ends with a colon',
  ],
  [
    metallb('IPAddressPool', { addresses: [], autoAssign: 'true' }),
    'error wrongType spec.autoAssign: must be true or false, not text: remove the quotes',
  ],
  [
    metallb('L2Advertisement', { nodeSelectors: 'rack=a' }),
    'error wrongType spec.nodeSelectors: must be a list, not text: use a value such as [{ matchLabels: { app: web } }]',
  ],
  [
    peer({ passwordSecret: 'tor', holdTime: 90, password: 12 }),
    'error wrongType spec.passwordSecret: must be an object, not text: use a value such as { name: first }',
    'error wrongType spec.holdTime: must be text, not a number: use a value such as 90s',
    'error wrongType spec.password: must be text, not a number: put it in quotes',
  ],
  [
    service({ ports: [{ port: '80' }, 443], selector: 'app=web' }),
    'error wrongType spec.ports[0].port: must be a whole number, not text: remove the quotes',
    'error wrongType spec.ports[1]: must be an object, not a number: use a value such as { port: 80 }',
    'error wrongType spec.selector: must be an object, not text: use a value such as { app: web }',
  ],
  [
    service({}, { metadata: { name: 'web', labels: { tier: 1, annotations: { a: 'b' } } } }),
    'error wrongType metadata.labels.tier: must be text, not a number: put it in quotes',
    'error wrongType metadata.labels.annotations: must be text, not an object; did you mean metadata.annotations?',
  ],
  // Invalid value.
  [peer({ peerPort: 0 }), 'error badValue spec.peerPort: must be from 1 to 16384, not 0'],
  [
    peer({ holdTime: '90' }),
    'error badValue spec.holdTime: must be a duration with its unit, such as 90s, 1m30s or 500ms',
  ],
  [
    service({ type: 'Loadbalancer', externalTrafficPolicy: 'local', ports: [{ port: 53, protocol: 'TPC' }] }),
    'error badValue spec.type: must be ClusterIP, NodePort, LoadBalancer or ExternalName, not "Loadbalancer"; did you mean LoadBalancer?',
    'error badValue spec.externalTrafficPolicy: must be Cluster or Local, not "local"; did you mean Local?',
    'error badValue spec.ports[0].protocol: must be TCP, UDP or SCTP, not "TPC"; did you mean TCP?',
  ],
  [
    service({}, { metadata: { name: 'Web shop' } }),
    'error badValue metadata.name: "Web shop" is not a valid name: use up to 63 lower case letters, digits and "-", such as web-1',
  ],
  // Missing field.
  [
    metallb('IPAddressPool', undefined),
    'error missingField spec.addresses: is required: use a value such as [192.0.2.0/24]',
  ],
  [service({ ports: [{}] }), 'error missingField spec.ports[0].port: is required: use a value such as 80'],
  [service({}, { metadata: null }), 'error missingField metadata.name: is required'],
  // Unknown field that, if dropped, would make the object select more than intended.
  [
    metallb('L2Advertisement', {}, { ipAddressPools: ['lan'] }),
    'error unknownField ipAddressPools: is not a known field, and without it everything is selected; did you mean spec.ipAddressPools?',
  ],
  [
    metallb('L2Advertisement', { ipAddressPool: 'lan' }),
    'error unknownField spec.ipAddressPool: is not a known field, and without it everything is selected; did you mean spec.ipAddressPools, such as [first]?',
  ],
  [
    metallb('L2Advertisement', { pools: ['lan'] }),
    'error unknownField spec.pools: is not a known field, and without it everything is selected',
  ],
  [
    metallb('L2Advertisement', undefined, { metadata: { name: 'first', spec: { ipAddressPools: ['lan'] } } }),
    'error unknownField metadata.spec: is not a known field, and without it everything is selected; did you mean spec?',
  ],
  [
    metallb('L2Advertisement', { nodeSelectors: [{ rack: 'a' }] }),
    'error unknownField spec.nodeSelectors[0].rack: is not a known field, and without it everything is selected; did you mean spec.nodeSelectors[0].matchLabels.rack?',
  ],
  [
    metallb('IPAddressPool', { adresses: ['192.0.2.0/24'] }),
    'error unknownField spec.adresses: is not a known field, and addresses is required; did you mean spec.addresses?',
  ],
])('reports each mistake in %j', async (object, ...problems) => {
  expect(await read(object)).toEqual(problems)
})

it('reports mistakes in Service fields that Carillon does not use', async () => {
  const spec = {
    externalIPs: '192.0.2.1',
    loadBalancerSourceRanges: ['10.0.0.0/8', '10.0.0.1'],
    ports: [{ port: 80, nodePort: '30080' }],
  }
  expect(await read(service(spec))).toEqual([
    'error wrongType spec.externalIPs: must be a list, not text',
    'error badValue spec.loadBalancerSourceRanges[1]: "10.0.0.1" is not a valid CIDR: use a value such as 10.0.0.0/8',
    'error wrongType spec.ports[0].nodePort: must be a whole number, not text: remove the quotes',
  ])
})

it.each<[object, ...string[]]>([
  [
    peer({ bfdprofil: 'fast' }),
    'spec.bfdprofil: is not a known field and is dropped; did you mean spec.bfdProfile?',
  ],
  [
    metallb('L2Advertisement', { colour: 'blue', interfaces: [] }),
    'spec.colour: is not a known field and is dropped',
  ],
  [
    service({ loadbalancerIP: '192.0.2.1' }),
    'spec.loadbalancerIP: is not a known field and is dropped; did you mean spec.loadBalancerIP?',
  ],
  [
    service({}, { loadBalancerIP: '192.0.2.1' }),
    'loadBalancerIP: is not a known field and is dropped; did you mean spec.loadBalancerIP?',
  ],
  [
    service({ annotations: {}, app: 'web' }),
    'spec.annotations: is not a known field and is dropped; did you mean metadata.annotations?',
    'spec.app: is not a known field and is dropped; did you mean spec.selector.app?',
  ],
  [
    service({ ports: [{ port: 80, Protocol: 'UDP' }] }),
    'spec.ports[0].Protocol: is not a known field and is dropped; did you mean spec.ports[0].protocol?',
  ],
])(
  'warns about an unknown field in %j and suggests the intended field, if any',
  async (object, ...problems) => {
    expect(await read(object)).toEqual(problems.map(text => `warning unknownField ${text}`))
  },
)

it.each([
  ['metalb.io/v1beta1', 'IPAddressPool', 'apiVersion', 'write metallb.io/v1beta1'],
  ['metallb.io/v1beta2', 'L2Advertisement', 'apiVersion', 'write metallb.io/v1beta1'],
  ['metallb.io/v1', 'BGPPeer', 'apiVersion', 'write metallb.io/v1beta2'],
  ['v1', 'IPAddressPool', 'apiVersion', 'write metallb.io/v1beta1'],
  ['apps/v1', 'Service', 'apiVersion', 'write v1'],
  ['discovery.k8s.io/v1beta1', 'EndpointSlice', 'apiVersion', 'write discovery.k8s.io/v1'],
  ['metallb.io/v1beta1', 'IPAdressPool', 'kind', 'did you mean IPAddressPool?'],
  ['metallb.io/v1beta1', 'Gateway', 'kind', 'known are IPAddressPool, L2Advertisement'],
  ['v1', 'service', 'kind', 'did you mean Service?'],
])('rejects %s %s and suggests the correct apiVersion or kind', async (apiVersion, kind, field, advice) => {
  const [problem = '', ...others] = await read({ apiVersion, kind, metadata: { name: 'a' } })
  expect(others).toEqual([])
  expect(problem).toContain(`error unknownKind ${field}: `)
  expect(problem).toContain(advice)
})

it.each<readonly [string, string]>([
  ['projectcalico.org/v3', 'BGPPeer'],
  ['frrk8s.metallb.io/v1beta1', 'FRRConfiguration'],
  ['metallb.io/v1beta1', 'MetalLB'],
  ['serving.knative.dev/v1', 'Service'],
  ['metal3.io/v1alpha1', 'BareMetalHost'],
  ['template.openshift.io/v1', 'Template'],
  ...['Pod', 'Event', 'Endpoints', 'ConfigMap', 'ServiceAccount', 'PodTemplate'].map(
    kind => ['v1', kind] as const,
  ),
  ['v1', 'constructor'],
  ['__proto__', ''],
])('ignores %s %s, which belongs to other software', async (apiVersion, kind) => {
  expect(await read({ apiVersion, kind, metadata: { name: 'a' } })).toEqual([])
})
