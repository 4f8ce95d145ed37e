import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Gossip } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LabBrowser } from '../../support/lab/browser.ts'
import { layoutProblems } from '../../support/lab/layout-problems.ts'
import { LoneSpeaker, loneGossip } from '../../support/lab/lone-speaker.ts'
import { describeLab } from '../../support/lab/needs.ts'

const nodes = Array.from({ length: 10 }, (_, i) => `node-${String(i + 1).padStart(3, '0')}`)

/** A thousand Services on ten nodes, of which one may be excluded. */
const manifests = (excluded?: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'List',
    items: [
      {
        apiVersion: 'metallb.io/v1beta1',
        kind: 'IPAddressPool',
        metadata: { name: 'lan' },
        spec: { addresses: ['10.64.0.0/16'], autoAssign: true },
      },
      { apiVersion: 'metallb.io/v1beta1', kind: 'L2Advertisement', metadata: { name: 'all' } },
      ...nodes.map(name => ({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: {
          name,
          labels: name === excluded ? { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } : {},
        },
      })),
      ...Array.from({ length: 1000 }, (_, i) => ({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          name: `app-${String(i).padStart(5, '0')}`,
          namespace: ['shop', 'data', 'platform'][i % 3],
          annotations: { 'metallb.io/loadBalancerIPs': `10.64.${Math.floor(i / 250)}.${i % 250}` },
        },
        spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
      })),
    ],
  })

/** Upper bound on DOM elements for a few dozen rendered rows. All 1,000 rows would need over 10,000. */
const few = 1000

describeLab('the dashboard of ten nodes with a thousand addresses', ['chromium'], () => {
  let folder: string
  let speaker: LoneSpeaker
  let others: readonly Gossip[] = []
  let browser: LabBrowser
  let page: Page
  const rows = () => page.locator('table.addresses tbody tr')
  const elements = (): Promise<number> => page.locator('main *').count()
  const edit = async (text: string): Promise<void> => {
    await writeFile(join(folder, 'all.new'), text)
    await rename(join(folder, 'all.new'), join(folder, 'all.json'))
  }

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
    await edit(manifests())
    const gossip = ['--gossip-profile', 'lan', ...(await loneGossip())]
    speaker = await LoneSpeaker.start(
      'run',
      '--node',
      'node-001',
      '--manifests',
      folder,
      '--accept',
      'none',
      ...gossip,
    )
    const at = gossip.at(-1) ?? ''
    const port = Number(at.split(':')[1])
    const member = (name: string, i: number): Promise<Gossip> =>
      Gossip.create({
        log: silentLogger,
        name,
        network: systemNetwork(),
        bind: { address: `127.0.1.${i + 1}`, port },
        join: [at],
        profile: 'lan',
      })
    others = await Promise.all(nodes.slice(1).map(member))
    browser = await LabBrowser.start()
    page = await browser.open(speaker.url)
  })

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await Promise.all(others.map(member => member[Symbol.asyncDispose]()))
    await speaker?.[Symbol.asyncDispose]()
    await rm(folder, { recursive: true, force: true })
  })

  it('lists all addresses but renders only the rows near the scroll position', async () => {
    await expect.poll(() => page.getByRole('table').getAttribute('aria-rowcount')).toBe('1001')
    await expect.poll(elements).toBeLessThan(few)
    const scroll = page.getByRole('region', { name: 'Addresses' })
    for (const [share, address] of [
      [0.5, '10.64.2.0'],
      [1, '10.64.3.249'],
    ] as const) {
      await scroll.evaluate((element, where) => {
        element.scrollTop = element.scrollHeight * where
      }, share)
      await page.getByRole('button', { name: address, exact: true }).waitFor()
      await expect.poll(elements).toBeLessThan(few)
    }
    await expect.poll(() => rows().last().getAttribute('aria-rowindex')).toBe('1001')
    // The standby node is fetched only for visible rows.
    await expect.poll(() => rows().last().locator('td.next').textContent()).toMatch(/^node-\d+$/)
  })

  it('searches by address, Service and node', async () => {
    const search = page.getByRole('searchbox')
    await search.fill('10.64.1.133')
    await expect.poll(() => rows().count()).toBe(1)
    await search.fill('shop/app-00003')
    await expect.poll(() => rows().locator('th').allTextContents()).toEqual(['10.64.0.3'])
    await search.fill('node-004')
    await expect.poll(() => rows().first().locator('td.owner').textContent()).toBe('node-004')
    // Membership may still change, so poll until both views agree.
    await expect
      .poll(async () => {
        await page.getByRole('link', { name: /^Addresses/ }).click()
        const found = Number(await page.getByRole('table').getAttribute('aria-rowcount')) - 1
        await page.getByRole('link', { name: /^Nodes/ }).click()
        const owns = Number(await page.locator('table.nodes td.owns').textContent())
        return found > 50 && owns === found
      })
      .toBe(true)
    await search.fill('')
    await expect.poll(() => page.getByRole('table').getAttribute('aria-rowcount')).toBe('11')
    await browser.screenshot(page, 'ten-nodes')
  })

  it('fits phone and zoomed viewports in every view', async () => {
    for (const [width, height] of [
      [390, 844],
      [640, 512],
    ] as const) {
      await page.setViewportSize({ width, height })
      for (const view of ['Addresses', 'Nodes', 'BGP', 'Pools'] as const) {
        await page.getByRole('link', { name: new RegExp(`^${view}`) }).click()
        expect(await layoutProblems(page), `${width} ${view}`).toEqual([])
      }
      await page.getByRole('link', { name: /^Addresses/ }).click()
      // Rows are taller at this width. Scrolling must still reach the last row.
      await page.getByRole('region', { name: 'Addresses' }).evaluate(element => {
        element.scrollTop = element.scrollHeight
      })
      const last = rows().last()
      await last.getByRole('button', { name: '10.64.3.249', exact: true }).waitFor()
      await expect.poll(() => last.locator('td.next').textContent()).toMatch(/^node-\d+$/)
      expect(await elements()).toBeLessThan(few)
      await browser.screenshot(page, `thousand-${width}`)
    }
    await page.setViewportSize({ width: 1440, height: 900 })
    await page.getByRole('link', { name: /^Nodes/ }).click()
  })

  it('shows the failover of all addresses of a node as one event', async () => {
    await page.getByRole('link', { name: /^Addresses/ }).click()
    const status = () =>
      page.evaluate(async () => {
        const response = await fetch('api/v1/status')
        const { services, members } = (await response.json()) as {
          services: readonly { owner: string }[]
          members: readonly { liveness: string }[]
        }
        return {
          alive: members.filter(({ liveness }) => liveness === 'alive').length,
          had: services.filter(({ owner }) => owner === 'node-004').length,
        }
      })
    // On a loaded machine a member may be suspected briefly, and its addresses are then on other nodes.
    let had = 0
    const alive = async () => {
      const present = await status()
      had = present.had
      return present.alive
    }
    await expect.poll(alive).toBe(nodes.length)
    await edit(manifests('node-004'))
    const timeline = page.getByRole('region', { name: 'Events' })
    const entry = timeline.locator('li', { hasText: 'node-004 is ineligible:' })
    await entry.waitFor()
    expect(await entry.locator('.how').textContent()).toContain(`${had} Services → `)
    expect(await entry.textContent()).toContain('no downtime expected')
    await page.getByRole('searchbox').fill('node-004')
    await expect.poll(() => rows().count()).toBe(0)
    await page.getByText('No address, Service, pool or owner matches.').waitFor()
    await page.getByRole('searchbox').fill('')
    await browser.screenshot(page, 'thousand')
    expect(browser.errors).toEqual([])
  })
})
