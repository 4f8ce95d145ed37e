/// <reference lib="dom" />
// What an operator sees during outages, on three hosts with one configuration file and a router. The page is that of lb-c.
import type { ChildProcess } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { findRouter } from '@carillon/cli/unstable'
import type { Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { FileHosts } from '../../../support/lab/file-hosts.ts'
import { describeLab } from '../../../support/lab/needs.ts'

const hosts = ['lb-a', 'lb-b', 'lb-c']
const router = '10.77.0.2'
const url = 'http://127.0.0.1:7472/'
const poll = { timeout: 30_000, interval: 200 }

const checked = '10.77.0.100'
const strict = '10.77.0.101'
const onlyA = '10.77.0.102'
const onlyAB = '10.77.0.103'
const unrelated = '10.77.0.104'
const routed = '10.99.0.1'
/** More than an event lists. */
const many = Array.from({ length: 14 }, (_, i) => `10.77.0.${120 + i}`)

const strictCheck = "healthCheck: 'tcp://127.0.0.1:8081', strictHealthCheck: true"
const configOf = (addresses: readonly string[]): string => `
checkPeriodMs: 200
holdDownMs: 0
bgp: { asn: 64512, peers: [{ name: tor-1, address: ${router}, asn: 64513 }] }
addresses:
  - { address: ${checked}, bgp: false, healthCheck: 'tcp://127.0.0.1:8080' }
  - { address: ${strict}, bgp: false, ${strictCheck} }
  - { address: ${onlyA}, bgp: false, nodes: [lb-a] }
  - { address: ${onlyAB}, bgp: false, nodes: [lb-a, lb-b] }
  - { address: ${unrelated}, bgp: false, nodes: [lb-b, lb-c], preferredNodes: [lb-c] }
  - { address: ${routed}, layer2: false, ${strictCheck} }
${addresses.map(address => `  - { address: ${address}, bgp: false, preferredNodes: [lb-a] }`).join('\n')}`

describeLab('the dashboard of three hosts during outages', ['chromium', 'bird'], () => {
  let site: FileHosts
  let browser: LabBrowser
  let page: Page
  const backends = new Map<string, ChildProcess>()

  function startBackend(host: string, port: number): void {
    const program = `require('node:net').createServer(socket => socket.on('error', () => {}).end()).listen(${port})`
    backends.set(`${host} ${port}`, site.lab.net.spawn(host, process.execPath, ['-e', program]))
  }
  const stopBackend = (host: string, port: number): unknown => backends.get(`${host} ${port}`)?.kill()

  async function startRouter(): Promise<void> {
    const { lab } = site
    const neighbours = hosts.map(host => ({ name: host.replace('-', '_'), address: lab.address(host) }))
    const folder = join(lab.folder, 'router')
    await mkdir(folder, { recursive: true })
    const place = { net: lab.net, host: 'router', routerId: router, folder }
    await (await findRouter('bird')).start({ ...place, asn: 64513, neighbours, neighbourAsn: 64512 })
  }

  async function drain(flag: string): Promise<number | null> {
    const { net, folder, program } = site.lab
    const command = [process.execPath, program, 'drain', 'lb-b', flag]
    return (await net.exec('lb-b', 'env', [`STATE_DIRECTORY=${folder}`, ...command])).code
  }

  const button = (name: string): Locator => page.getByRole('button', { name, exact: true })
  const cell = (address: string, column: string): Promise<string | null> =>
    page
      .locator('table.addresses tbody tr', { has: button(address) })
      .locator(`td.${column}:not(:has(.reserved))`)
      .textContent()
  const expectCell = (address: string, column: string, text: string) =>
    expect.poll(() => cell(address, column), poll).toBe(text)
  const firstColumn = (table: string): Promise<string[]> =>
    page.locator(`table.${table} tbody th button`).allTextContents()
  const alerts = (): Locator => page.getByRole('region', { name: /Needs attention/ })
  const events = (): Locator => page.getByRole('region', { name: 'Events' })
  const search = (text: string): Promise<void> => page.getByRole('searchbox').fill(text)

  async function open(address: string): Promise<Locator> {
    await page.goto(`${url}#addresses`)
    await button(address).click()
    return page.getByRole('region', { name: address })
  }

  /** Waits until the details give this reason for a host, and checks that `explain` gives it too. */
  async function expectReason(address: string, host: string, reason: string): Promise<void> {
    const details = await open(address)
    await details.locator('.silent li', { hasText: host }).getByText(reason).waitFor()
    const { stdout } = await site.lab.carillon('lb-c', 'explain', address)
    expect(stdout).toMatch(new RegExp(`^Silent .*${host}.*${reason}`, 'm'))
  }

  async function expectHealthy(): Promise<void> {
    await page.goto(`${url}#addresses`)
    await alerts().getByText('No alerts.').waitFor({ timeout: 60_000 })
    await expectCell(routed, 'owner', 'lb-a, lb-b, lb-c (BGP)')
  }

  beforeAll(async () => {
    site = await FileHosts.build('claims', hosts)
    await site.lab.net.host('router')
    await site.lab.net.join('switch', 'router', [`${router}/24`])
    await startRouter()
    for (const host of hosts) for (const port of [8080, 8081]) startBackend(host, port)
    await site.start(configOf(many))
    browser = await LabBrowser.start(site.lab.net.namespace('lb-c'))
    page = await browser.open(url)
  })
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await site?.[Symbol.asyncDispose]()
  })

  it('has no alert while all hosts are healthy', expectHealthy)

  it('keeps the search, the open VIP and the order after a reload, in another browser, and after Back', async () => {
    await page.getByRole('searchbox').pressSequentially('77.0.10')
    await page.locator('thead .address button').click()
    await button(strict).click()
    const shown = async (tab: Page) => ({
      search: await tab.getByRole('searchbox').inputValue(),
      first: await tab.locator('table.addresses tbody th button').first().textContent(),
      open: await tab.locator('.details h2').allTextContents(),
    })
    const view = { search: '77.0.10', first: unrelated, open: [strict] }
    await expect.poll(() => shown(page)).toEqual(view)

    await using other = await LabBrowser.start(site.lab.net.namespace('lb-c'))
    const copy = await other.open(page.url())
    await expect.poll(() => shown(copy)).toEqual(view)
    await page.reload()
    await expect.poll(() => shown(page)).toEqual(view)

    for (const earlier of [
      { ...view, open: [] },
      { ...view, open: [], first: checked },
      { search: '', open: [], first: checked },
    ]) {
      await page.goBack()
      await expect.poll(() => shown(page)).toEqual(earlier)
    }
  })

  it('shows the default order for a URL with nonsense, and keeps a search as text', async () => {
    await page.goto(`${url}#nowhere?sort=constructor&nodeSort=__proto__&open=%3Cb%3Ex`)
    await page.getByRole('region', { name: '<b>x' }).getByText('This is no VIP').waitFor()
    expect((await firstColumn('addresses'))[0]).toBe(checked)
  })

  it('sorts the nodes by their number of addresses in the direction of the arrow', async () => {
    await page.goto(`${url}#nodes`)
    await button('Addresses').click()
    await page.locator('th.owns[aria-sort="ascending"]').waitFor()
    const counts = (await page.locator('table.nodes td.owns').allTextContents()).map(Number)
    expect(counts).toEqual(counts.toSorted((a, b) => a - b))
    expect(new Set(counts).size).toBeGreaterThan(1)
  })

  it('gives a failing check as the reason for a host, in the order too', async () => {
    const refused = 'port 8080 of 127.0.0.1 refuses connections'
    stopBackend('lb-b', 8080)
    await expectReason(checked, 'lb-b', refused)
    expect(await page.locator('ol.line li').last().textContent()).toBe('lb-bstandby, degraded')
    await browser.screenshot(page, 'claims-failing-check')
    startBackend('lb-b', 8080)
    await expectHealthy()
  })

  it('gives a strict check as the reason, marks no other VIP, and shows no owner once it fails on all hosts', async () => {
    stopBackend('lb-b', 8081)
    for (const address of [strict, routed])
      await expectReason(address, 'lb-b', 'port 8081 of 127.0.0.1 refuses connections')
    await expectCell(routed, 'owner', 'lb-a, lb-c (BGP)')
    await expectCell(unrelated, 'next', 'lb-b')

    for (const host of hosts) stopBackend(host, 8081)
    for (const address of [strict, routed]) await expectCell(address, 'owner', 'none')
    const error = alerts().locator('li.error')
    await error.getByText(`${strict}, ${routed}: its strict health check fails`).waitFor()
    await error.getByRole('button').click()
    await expect.poll(() => firstColumn('addresses')).toEqual([strict, routed])
    for (const host of hosts) startBackend(host, 8081)
    await expectHealthy()
  })

  it('warns about a drained host, and gives the drain as its reason', async () => {
    expect(await drain('--hold')).toBe(0)
    await alerts().getByText('lb-b is drained').waitFor()
    for (const address of [checked, routed]) await expectReason(address, 'lb-b', 'its host is drained')
    expect(await drain('--release')).toBe(0)
    await expectHealthy()
  })

  it('lists a dead host as down, also as the cause for its own VIP, and leads from the alert to the host', async () => {
    await site.lab.stop('lb-a', 'SIGKILL')
    for (const address of [checked, onlyA]) await expectReason(address, 'lb-a', 'is down')
    await alerts().getByText(`no node announces ${onlyA}: its only node, lb-a, is down`).waitFor()
    expect(await alerts().textContent()).not.toMatch(/failed over|compare the names/)
    await browser.screenshot(page, 'claims-dead-host')

    await button('lb-a is down').click()
    await expect.poll(() => firstColumn('nodes')).toEqual(['lb-a'])
    await page.goto(`${url}#addresses`)
    await search('no standby')
    await expect.poll(() => firstColumn('addresses')).toEqual([onlyAB])
  })

  it('finds a move by its address, or says that it has not searched the whole move', async () => {
    const results = new Set<string>()
    for (const address of many) {
      await search(address)
      await expect.poll(() => firstColumn('addresses')).toEqual([address])
      const isFound = (await events().getByText('lb-a is down').count()) > 0
      if (!isFound) await events().getByText('Not searched in full').waitFor()
      results.add(String(isFound))
    }
    expect(results).toEqual(new Set(['true', 'false']))
  })

  it('shows no standby for a VIP whose hosts are both dead', async () => {
    await search('')
    await site.lab.stop('lb-b', 'SIGKILL')
    await expectCell(onlyAB, 'owner', 'none')
    expect(await cell(onlyAB, 'next')).toBe('–')
    site.launch('lb-b')
    await expectCell(onlyAB, 'owner', 'lb-b')
  })

  it('counts all VIPs that move back together, from both of their owners', async () => {
    await expect.poll(() => Promise.all(many.map(address => cell(address, 'owner'))), poll).toContain('lb-b')
    // Longer than the window in which moves count as one.
    await page.waitForTimeout(3000)
    site.launch('lb-a')
    await expectHealthy()
    for (const address of many) await expectCell(address, 'owner', 'lb-a')
    const tile = (await page.locator('.tile', { hasText: 'Last move' }).textContent()) ?? ''
    expect(Number(/(\d+) VIPs from lb-b, lb-c$/.exec(tile)?.[1]), tile).toBeGreaterThanOrEqual(many.length)
  })

  it('names the address of a removed VIP, and promises nothing about its downtime', async () => {
    const [removed = '', ...kept] = many
    await site.reload(['lb-c', 'lb-b', 'lb-a'], configOf(kept))
    const entry = events().locator('li', { hasText: 'removed, and released by' })
    await entry.getByText(removed).waitFor()
    expect(await entry.textContent()).not.toContain('downtime')
    await expectHealthy()
  })

  it('shows no owner and no route while the router is down, and leads from the alert to the sessions', async () => {
    for (const pid of await site.lab.net.processes('router')) process.kill(pid, 'SIGKILL')
    await expectCell(routed, 'owner', 'none')
    await (await open(routed)).getByText('No node announces this address.').waitFor()
    await alerts()
      .getByRole('button', { name: /with tor-1 (is|are) down/ })
      .first()
      .click()
    await expect.poll(() => page.locator('table.sessions tbody tr').count()).toBe(3)
  })

  it('says that a frozen speaker is unreachable, and dates the view by its last update', async () => {
    const details = await open(checked)
    await details.getByText('Failover order').waitFor()
    const frozenAt = Date.now()
    site.lab.signal('lb-c', 'SIGSTOP')
    await details.getByText('The speaker is unreachable.').waitFor()
    const shownAt = Date.parse((await page.locator('.banner time').getAttribute('datetime')) ?? '')
    // The loss is detected 12 s after the last update.
    expect(shownAt).toBeLessThan(frozenAt + 1000)
    site.lab.signal('lb-c', 'SIGCONT')
    await details.getByText('Failover order').waitFor()
  })

  it('logged no browser error', () => {
    expect(browser.errors).toEqual([])
  })
})
