import { randomBytes } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { SpeakerLab } from '../../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const nodes = ['node-a', 'node-b']
const joining = ['--gossip-join', '10.77.0.11', '--gossip-join', '10.77.0.12']
const poll = { timeout: 30_000, interval: 300 }

describeLab('the verdict of a VIP on a pair of hosts', ['chromium', 'arping', 'bird'], () => {
  let lab: SpeakerLab
  let browser: LabBrowser
  let screenshots = 0
  const marker = (node: string): string => join(lab.folder, `${node}.broken`)
  const start = (node: string, ...flags: string[]) =>
    lab.start(
      [node],
      [
        ...joining,
        ...flags,
        '--address',
        vip,
        '--prefer',
        `${vip}=node-a`,
        '--check',
        `/usr/bin/test ! -e ${marker(node)}`,
      ],
    )
  const verdictOn = async (node: string) => (await lab.status(node))?.services[0]?.verdicts?.[0]

  /** Waits for a verdict, and checks that the dashboard and `status --check` agree with it. Returns the output of `status`. */
  async function expectVerdict(
    node: string,
    state: string,
    cause: string | undefined,
    label = state,
  ): Promise<string> {
    await expect
      .poll(() => verdictOn(node).then(verdict => [verdict?.state, verdict?.cause]), poll)
      .toEqual([state, cause])
    await using viewer = node === 'node-a' ? undefined : await LabBrowser.start(lab.net.namespace(node))
    const page = await (viewer ?? browser).open('http://127.0.0.1:7472/')
    await page.locator('table.addresses').getByText(label, { exact: true }).waitFor()
    await browser.screenshot(page, `verdict-${++screenshots}-${state}`)
    expect(await page.locator('body').textContent()).not.toMatch(/Service|pool/i)
    await page.close()
    const { code, stdout } = await lab.carillon(node, 'status', '--check')
    expect(code).toBe(['serving', 'noStandby'].includes(state) ? 0 : 1)
    expect((await lab.carillon(node, 'status')).code).toBe(0)
    return stdout
  }

  beforeAll(async () => {
    lab = await SpeakerLab.build('verdict', { nodes, manifests: '', gossip: 'fast' })
    for (const node of nodes) {
      await lab.net.ipIn(node, 'route', 'replace', 'default', 'via', '10.77.0.1')
      await start(node)
    }
    await lab.waitForCluster(nodes)
    browser = await LabBrowser.start(lab.net.namespace('node-a'))
  })
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await lab?.[Symbol.asyncDispose]()
  })

  it('is serving while both hosts are healthy', async () => {
    expect(await expectVerdict('node-a', 'serving', undefined)).not.toMatch(/^error/m)
    expect((await lab.carillon('node-a', 'drain', 'node-a')).code).toBe(0)
  })

  it('has no standby while the check of the standby fails, and drain says so', async () => {
    await writeFile(marker('node-b'), '')
    await expectVerdict('node-a', 'noStandby', 'lastNode', 'no standby')
    const preview = await lab.carillon('node-a', 'drain', 'node-a')
    expect(preview).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(`${vip} would go down: the health check fails on node-b`),
    })
    expect((await lab.carillon('node-a', 'drain', 'node-a', '--hold', '--if-safe')).code).toBe(1)
  })

  it('is down while the check fails everywhere', async () => {
    await writeFile(marker('node-a'), '')
    const problem = `error: ${vip} is down: the health check fails on node-a`
    expect((await expectVerdict('node-a', 'down', 'healthCheck')).split('\n')[1]).toContain(problem)
    expect((await lab.carillon('node-b', 'where', vip)).stdout).toContain(problem)
    await expect.poll(() => lab.metric('node-b', 'carillon_vip_problem'), poll).toBe(1)
    for (const node of nodes) await rm(marker(node))
    await expect.poll(() => verdictOn('node-b'), poll).toMatchObject({ state: 'serving' })
  })

  it('is unknown on a host whose switch port drops frames, which does not blame its peer', async () => {
    await lab.disconnect('node-b')
    expect(await expectVerdict('node-b', 'unknown', 'isolated')).toContain('node-b is isolated')
    expect(await verdictOn('node-a')).toMatchObject({ state: 'noStandby', nodes: ['node-a'] })
    await lab.reconnect('node-b')
    await expect.poll(() => verdictOn('node-b'), poll).toMatchObject({ state: 'serving' })
  })

  it('is unknown on a host with the wrong key, which does not claim to announce the VIP', async () => {
    await lab.stop('node-b')
    await start(
      'node-b',
      '--gossip-key-file',
      await lab.file('wrong.key', randomBytes(32).toString('base64')),
    )
    await expect
      .poll(async () => (await verdictOn('node-b'))?.message, poll)
      .toContain('leaves the VIP to another host')
    await expectVerdict('node-b', 'unknown', 'isolated')
    const { stdout } = await lab.carillon('node-b', 'doctor')
    expect(stdout).toContain('leaves the VIP to another host')
    expect(stdout).not.toContain('is announced by this node')
    await lab.stop('node-b')
    await start('node-b')
    await lab.waitForCluster(nodes)
  })

  it('is degraded while another device has the IP', async () => {
    await lab.net.ipIn('client', 'address', 'add', `${vip}/24`, 'dev', 'eth0')
    await expect
      .poll(async () => {
        await lab.client('arping', '-U', '-c1', '-I', 'eth0', vip)
        return (await verdictOn('node-a'))?.cause
      }, poll)
      .toBe('conflict')
    await expectVerdict('node-a', 'degraded', 'conflict')
  })

  it('is degraded while only one host has a BGP session, and drain protects that host', async () => {
    const router = `router id 10.77.0.1; protocol device {}
protocol bgp { local as 64513; passive; neighbor 10.77.0.11 as 64512; ipv4 { import all; export none; }; }`
    lab.launch('client', [
      'bird',
      '-f',
      '-c',
      await lab.file('bird.conf', router),
      '-s',
      join(lab.folder, 'bird.ctl'),
    ])
    const config = `bgp: { asn: 64512, peers: [{ address: 10.77.0.1, asn: 64513 }] }
addresses: [{ address: 198.51.100.10, layer2: false }]`
    for (const node of nodes) await lab.stop(node)
    await lab.start(nodes, ['--config', await lab.file('carillon.conf', config)])
    const cause = 'node-b: the BGP session with 10.77.0.1 is down'
    expect(await expectVerdict('node-a', 'degraded', 'announcementFailed')).toContain(cause)
    expect(await lab.carillon('node-a', 'drain', 'node-a')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(`198.51.100.10 would go down: ${cause}`),
    })
    expect((await lab.carillon('node-a', 'drain', 'node-b')).code).toBe(0)
  })
})
