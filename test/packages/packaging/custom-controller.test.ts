import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { buildExample, exampleFolder } from './support/example.ts'

const example = exampleFolder('custom-controller')
const apiServer = fileURLToPath(new URL('../../support/programs/api-server.mjs', import.meta.url))
const nodes = ['node-a', 'node-b', 'node-c']

interface FloatingIP {
  readonly spec: { readonly address: string }
  readonly status?: { readonly node?: string; readonly message?: string }
}

it('the custom-controller example has fewer than 60 lines', () => {
  expect(readFileSync(join(example, 'controller.ts'), 'utf8').split('\n').length).toBeLessThan(60)
})

describeLab('the custom-controller example, installed outside the repository', ['kubectl', 'arping'], () => {
  let lab: SpeakerLab
  const processes = new Map<string, ChildProcess>()
  let log = ''

  const kubeconfig = (): string => join(lab.folder, 'kubeconfig')
  const start = (host: string, ...program: readonly string[]): void => {
    const env = { ...process.env, NODE_NAME: host, KUBECONFIG: kubeconfig(), KEY_FILE: lab.keyFile }
    const child = lab.net.spawn(host, execPath, program, { env })
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => {
        log += `${host}: ${chunk}`
      })
    processes.set(host, child)
  }
  const kubectl = async (...words: readonly string[]): Promise<string> => {
    const program = clusterProgram('kubectl')
    const { stdout, stderr, code } = await lab.client(program, '--kubeconfig', kubeconfig(), ...words)
    if (code !== 0) throw new Error(stderr)
    return stdout.trim()
  }
  const create = (object: object): Promise<string> => {
    const file = join(lab.folder, 'object.json')
    writeFileSync(file, JSON.stringify(object))
    return kubectl('create', '--validate=false', '-f', file)
  }
  const createIp = (name: string, spec: object): Promise<string> =>
    create({ apiVersion: 'example.org/v1', kind: 'FloatingIP', metadata: { name }, spec })
  const patch = (name: string, change: object, ...flags: readonly string[]): Promise<string> =>
    kubectl('patch', 'floatingip', name, '--type=merge', '--patch', JSON.stringify(change), ...flags)
  const get = async (name: string): Promise<FloatingIP> =>
    JSON.parse(await kubectl('get', 'floatingip', name, '-o', 'json'))
  /** Waits until the status names an accepted node, and only that node answers ARP. */
  const ownerOf = (name: string, accept = (_: string): boolean => true): Promise<string> =>
    eventually(`the node in the status of ${name} to answer`, async () => {
      const { spec, status: { node } = {} } = await get(name)
      if (node === undefined || !accept(node)) return undefined
      return (await lab.arping(spec.address)).join() === (await lab.mac(node)) ? node : undefined
    })

  beforeAll(async () => {
    const controller = join(buildExample('custom-controller'), 'controller.js')
    lab = await SpeakerLab.build('custom', { nodes, manifests: '' })
    start('client', apiServer, '10.77.0.1', lab.folder, join(example, 'crd.yaml'))
    await eventually('the API server to start', () => existsSync(kubeconfig()) || undefined)
    for (const [i, name] of nodes.entries()) {
      await create({ apiVersion: 'v1', kind: 'Node', metadata: { name } })
      const status = { addresses: [{ type: 'InternalIP', address: `10.77.0.1${i + 1}` }] }
      const change = ['--subresource=status', '--type=merge', '--patch', JSON.stringify({ status })]
      await kubectl('patch', 'node', name, ...change)
    }
    for (const node of nodes) start(node, controller)
  })
  beforeEach(({ onTestFailed }) => onTestFailed(() => void process.stderr.write(log)))
  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('announces an IP only from the nodes that match its nodeSelector, and follows their labels', async () => {
    await createIp('edge', { address: '10.77.0.101', nodeSelector: { role: 'edge' } })
    for (const node of nodes) {
      await kubectl('label', 'node', node, 'role=edge')
      await ownerOf('edge', owner => owner === node)
      await kubectl('label', 'node', node, 'role-')
    }
    await eventually(
      'the status to name no node',
      () => get('edge'),
      ({ status }) => status?.node === undefined,
    )
    expect(await lab.arping('10.77.0.101')).toEqual([])
  })

  it('reports an invalid object in its status, and announces the IP once the object is fixed', async () => {
    await createIp('web', { address: '10.77.0.300' })
    expect(await eventually('a status', async () => (await get('web')).status)).toEqual({
      message: "address: must be an IP address, not '10.77.0.300'",
    })
    await patch('web', { spec: { address: '10.77.0.100' } })
    const node = await ownerOf('web')
    expect((await get('web')).status).toEqual({ node })
  })

  it('corrects a status that another client has overwritten, and then stops writing', async () => {
    await patch('web', { status: { node: 'node-x' } }, '--subresource=status')
    await ownerOf('web', owner => owner !== 'node-x')
    const before = await kubectl('get', 'floatingips', '-o', 'jsonpath={..resourceVersion}')
    // Three passes of the reconcile loop.
    await pause(3000)
    expect(await kubectl('get', 'floatingips', '-o', 'jsonpath={..resourceVersion}')).toBe(before)
  })

  it('fails an IP over when its owner is killed, and updates the status', async () => {
    const killed = await ownerOf('web')
    processes.get(killed)?.kill('SIGKILL')
    await ownerOf('web', owner => owner !== killed)
  })

  it('removes the IP from lo and exits on SIGTERM', async () => {
    const owner = await ownerOf('web')
    const onLoopback = (): Promise<string> => lab.net.ipIn(owner, 'address', 'show', 'lo')
    expect(await onLoopback()).toContain('10.77.0.100')
    const child = processes.get(owner) as ChildProcess
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual([0, null])
    expect(await onLoopback()).not.toContain('10.77.0.100')
    await ownerOf('web', next => next !== owner)
  })
})
