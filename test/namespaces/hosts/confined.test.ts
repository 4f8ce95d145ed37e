import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { NewObject } from '@carillon/test-apiserver'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { kustomized, withComponents } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { ConfinedCluster, template } from '../../support/lab/confined-cluster.ts'
import { inDefault, inSystem } from '../../support/lab/kube-lab.ts'
import { endpoints, l2, pool, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { seccompProfile } from '../../support/lab/seccomp.ts'
import type { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const namespace = 'metallb-system'

/** The base with authorized metrics, without objects for the Prometheus operator. */
const base = (): readonly NewObject[] =>
  withComponents('metrics-secure').filter(({ apiVersion }) => apiVersion !== 'monitoring.coreos.com/v1')

// node-a accepts connections from routers. node-b runs the base manifests, with authorized metrics.
const peer = `---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor, annotations: { carillon.io/bgp-passive: "true" } }
spec:
  myASN: 65010
  peerASN: 65020
  peerAddress: 10.77.0.1
  nodeSelectors: [{ matchLabels: { kubernetes.io/hostname: node-a } }]
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: all }
`

// A router that opens a session.
const open = `
import socket, sys
socket.create_connection((sys.argv[1], 179), 20)`

// Stands in for Prometheus, without certificate verification.
const scrape = `
const [host, token] = process.argv.slice(1)
const headers = token ? { authorization: 'Bearer ' + token } : {}
const options = { host, port: 9120, path: '/metrics', headers, rejectUnauthorized: false }
require('node:https').get(options, response => {
  process.stdout.write(response.statusCode + ' ')
  response.pipe(process.stdout)
})`

const needs = ['runc', seccompProfile, 'arping', 'ndisc6', 'python3']
describeLab('Pods confined by the security context of their manifests', needs, () => {
  let cluster: ConfinedCluster
  let lab: SpeakerLab
  const speakers = ['speaker-a', 'speaker-b'] as const

  beforeAll(async () => {
    if (noClusterPrograms !== undefined) return
    cluster = await ConfinedCluster.build('confined', {
      api: '10.77.0.1',
      serviceCidrs: ['10.96.0.0/16', 'fd00:96::/112'],
      objects: base(),
      controller: {
        name: 'controller',
        namespace,
        node: 'node-c',
        address: '10.77.0.13',
        template: template(base(), 'Deployment', 'carillon-controller'),
      },
      speakers: [
        {
          name: 'speaker-a',
          namespace,
          node: 'node-a',
          address: '10.77.0.11',
          template: template(kustomized('overlays/bgp'), 'DaemonSet', 'carillon-speaker'),
        },
        {
          name: 'speaker-b',
          namespace,
          node: 'node-b',
          address: '10.77.0.12',
          template: template(base(), 'DaemonSet', 'carillon-speaker'),
        },
      ],
    })
    lab = cluster.lab
    await cluster.kubectl(
      ['apply', '--validate=false'],
      [
        inSystem(pool('lan', '10.77.0.100-10.77.0.120', 'fd77::100-fd77::120')),
        inSystem(l2('all')),
        inSystem(peer),
        inDefault(service('web', { spec: { ipFamilyPolicy: 'RequireDualStack' } })),
        inDefault(endpoints('web', 'node-a', 'node-b')),
      ].join(''),
    )
  })
  beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
  })

  it('the controller runs as nobody without capabilities, and speakers run as UID 0 with only the capabilities they need', async () => {
    const common = { NoNewPrivs: '1', Seccomp: '2', CapInh: '0000000000000000', CapAmb: '0000000000000000' }
    const capabilities = (bits: string): object => ({ CapPrm: bits, CapEff: bits, CapBnd: bits })
    expect(Object.fromEntries(await cluster.container('controller').processStatus())).toMatchObject({
      ...common,
      ...capabilities('0000000000000000'),
      Uid: '65534\t65534\t65534\t65534',
      Gid: '65534\t65534\t65534\t65534',
    })
    // Bit 13 is NET_RAW, bit 23 SYS_NICE, bit 10 NET_BIND_SERVICE.
    for (const [name, bits] of [
      ['speaker-a', '0000000000802400'],
      ['speaker-b', '0000000000802000'],
    ] as const)
      expect(Object.fromEntries(await cluster.container(name).processStatus())).toMatchObject({
        ...common,
        ...capabilities(bits),
        Uid: '0\t0\t0\t0',
      })
  })

  it('speakers announce an IPv4 and an IPv6 address on the segment', async () => {
    const macs = await Promise.all(['node-a', 'node-b'].map(name => lab.mac(name)))
    for (const address of ['10.77.0.100', 'fd77::100']) {
      const responders = await eventually(`exactly one node to answer for ${address}`, async () => {
        const all = await (address.includes(':') ? lab.ndisc(address) : lab.arping(address))
        return all.length === 1 ? all : undefined
      })
      expect(macs).toEqual(expect.arrayContaining([...responders]))
    }
  })

  it('only a speaker with the BGP overlay accepts connections from routers', async () => {
    expect(await lab.client('python3', '-c', open, '10.77.0.11')).toMatchObject({ code: 0, stderr: '' })
    const refused = await lab.client('python3', '-c', open, '10.77.0.12')
    expect(refused.stderr).toContain('ConnectionRefusedError')
  })

  it('the admission webhook rejects an invalid pool', async () => {
    await expect(
      cluster.kubectl(['apply', '--validate=false'], inSystem(pool('wrong', '10.77.0.130-10.77.0.110'))),
    ).rejects.toThrow('admission webhook')
  })

  it('metrics are served only to clients authorized by RBAC', async () => {
    const scrapeMetrics = async (address: string, token = ''): Promise<string> => {
      const args = ['-e', scrape, address, token]
      const { stdout, stderr } = await lab.client(process.execPath, ...args)
      return stdout || stderr
    }
    const token = await readFile(join(cluster.folder, 'prometheus', 'token'), 'utf8')
    const pods = ['10.77.0.13', '10.77.0.12']
    for (const address of pods) {
      expect(await scrapeMetrics(address)).toMatch(/^401 /)
      expect(await scrapeMetrics(address, 'wrong')).toMatch(/^401 /)
    }
    expect(
      await scrapeMetrics(
        '10.77.0.12',
        await readFile(join(cluster.folder, 'carillon-speaker', 'token'), 'utf8'),
      ),
    ).toMatch(/^403 /)
    const reader = ['clusterrolebinding', 'reader', '--clusterrole=carillon-metrics-reader']
    const args = ['create', ...reader, `--serviceaccount=${namespace}:prometheus`]
    await cluster.kubectl(
      ['apply', '--validate=false'],
      await cluster.kubectl([...args, '--dry-run=client', '-o', 'yaml']),
    )
    const [controller, speaker] = await Promise.all(pods.map(address => scrapeMetrics(address, token)))
    expect(controller).toMatch(/^200 .*^metallb_allocator_addresses_total\b/ms)
    expect(speaker).toMatch(/^200 .*^metallb_layer2_gratuitous_sent\b/ms)
    expect(await scrapeMetrics('10.77.0.11', token)).toContain('ECONNREFUSED')
  })

  it('the probe port serves only /healthz and /readyz, and a speaker does not expose it', async () => {
    const probes = 'http://10.77.0.13:17472'
    const get = async (url: string): Promise<string> =>
      (await lab.client('curl', '-sSm', '5', '-w', ' %{http_code}', url)).stdout
    expect(await get(`${probes}/healthz`)).toBe('{"status":"ok"} 200')
    expect(await get(`${probes}/readyz`)).toBe('{"status":"ready"} 200')
    for (const path of ['/', '/metrics', '/api/v1/status']) expect(await get(probes + path)).toMatch(/ 404$/)
    const { stdout } = await lab.client(
      'curl',
      '-sSm',
      '5',
      'http://10.77.0.12:17472/healthz',
      '-w',
      '%{http_code}',
    )
    expect(stdout).toBe('000')
  })

  it('"carillon status" works inside a speaker container', async () => {
    const { code, stdout } = await cluster.container('speaker-b').exec('carillon', 'status')
    expect(stdout).toMatch(/^default\/web +10\.77\.0\.100/m)
    expect(code).toBe(0)
  })

  it('containers can neither write to the root file system nor change their UID', async () => {
    const script = `
      const { writeFileSync } = require('node:fs')
      for (const path of ['/x', '/carillon/x', '/usr/x']) {
        try {
          writeFileSync(path, '')
          console.log('wrote', path)
        } catch ({ code }) {
          console.log(code)
        }
      }
      try {
        process.setuid(1)
        process.setuid(0)
        console.log('is', process.getuid())
      } catch ({ code }) {
        console.log(code)
      }`
    for (const name of ['controller', ...speakers]) {
      const { stdout } = await cluster.container(name).exec('node', '-e', script)
      expect(stdout.trim().split('\n')).toEqual(['EROFS', 'EROFS', 'EROFS', 'EPERM'])
    }
  })

  it('containers exit with code 0 within the termination grace period', async () => {
    const from = performance.now()
    const all = ['controller', ...speakers].map(name => cluster.container(name))
    expect(await Promise.all(all.map(container => container.terminate()))).toEqual([0, 0, 0])
    // The longest grace period in the manifests, which is the controller's.
    expect(performance.now() - from).toBeLessThan(15_000)
  })
})
