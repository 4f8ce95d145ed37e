/// <reference lib="dom" />
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { contentSecurityPolicy, pageFile, pageFileNames } from '@carillon/web'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { accessibilityViolations } from '../../../support/lab/axe.ts'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { layoutProblems } from '../../../support/lab/layout-problems.ts'
import { describeLab } from '../../../support/lab/needs.ts'

/** Names of 30 characters. Names 1 and 2 differ only at the end, and names 2 and 3 only at the start. */
const longName = (kind: string, i: number): string =>
  `${i === 3 ? 'test' : 'prod'}-eu-west-1-${kind}-pool-a`.padEnd(28, 'a').concat(i === 1 ? '-1' : '-2')
const shortName = (kind: string, i: number): string => `${kind.slice(0, 4)}-${i}`
const ipv6 = (i: number): string => `2001:1db8:aaaa:bbbb:cccc:dddd:eeee:${(0xa000 + i).toString(16)}`
const ipv4 = (i: number): string => `10.0.${i >> 8}.${i & 255}`
const since = new Date(Date.now() - 600_000).toISOString()

/** The responses of a speaker with three nodes, and `filler` short IPv4 rows before the other rows. */
function cluster(name: typeof longName, ip: typeof ipv6, filler = 0) {
  const three = [1, 2, 3]
  const nodes = three.map(i => name('worker', i))
  const row = { protocols: ['layer2'], verdict: { state: 'serving', nodes: [] }, since }
  const rows = [
    ...three.map(i => ({
      ...row,
      address: ip(i),
      services: [`${name('tenant', i)}/${name('webapp', i)}`],
      pool: name('public', i),
      owner: name('worker', i),
      ...(name === longName && { syncGroup: name('groups', i) }),
    })),
    {
      ...row,
      address: ip(4),
      services: ['a/b'],
      pool: 'p',
      protocols: ['bgp'],
      verdict: { state: 'serving', nodes },
    },
    ...Array.from({ length: filler }, (_, i) => ({
      ...row,
      address: ipv4(i),
      services: ['a/b'],
      pool: 'p',
      owner: 'n',
    })),
  ]
  const trouble = `the connection to ${ip(9)} was refused; check that the router accepts this node as a neighbor`
  const sessions = three.map(i => ({
    node: name('worker', i),
    peer: name('router', i),
    at: ip(i),
    peerAs: 4_200_000_000,
    state: i === 1 ? 'Active' : 'Established',
    since,
    routes: [1000, 999, 1, 0],
    ...(i === 1 && { trouble }),
  }))
  const report = {
    health: 0,
    load: 0.2,
    cpu: 0.01,
    memory: 9e7,
    startedAt: since,
    standing: 'confirmed',
    configuration: 'valid',
    sessions,
  }
  const parts = {
    seen: {
      node: nodes[0],
      version: '1.0.0',
      startedAt: since,
      configuration: 'valid',
      standing: 'confirmed',
      plan: 1,
    },
    totals: { services: rows.length, pending: 0, addresses: rows.length, announced: rows.length },
    nodes: nodes.map((node, i) => ({
      name: node,
      address: ip(i),
      liveness: 'alive',
      owns: 1,
      report: { ...report, failures: i === 0 ? [trouble] : [] },
    })),
    sessions,
    pools: three.map(i => ({
      name: name('public', i),
      assignedIPv4: 10_000,
      availableIPv4: 55_536,
      assignedIPv6: 1,
      availableIPv6: Number.MAX_SAFE_INTEGER - 1,
    })),
    attention: [{ id: 'a', severity: 'error', title: `${nodes[1]} is down`, detail: trouble, count: 1 }],
    timeline: [
      {
        id: 1,
        at: since,
        type: 'moved',
        message: '',
        from: nodes[1],
        to: [{ node: nodes[0], count: 1 }],
        addresses: [ip(1)],
        count: 1,
      },
    ],
  }
  const elected = `elected by the smallest SHA-256 of "node#${ip(1)}" among the candidates`
  const explanation = {
    address: ip(1),
    row: rows[0],
    order: nodes.map((node, i) => ({ node, ...(i === 0 && { reason: elected }) })),
    announced: [`${ip(1)} by ${nodes[0]}, layer2, interfaces all`],
    silent: [
      {
        protocol: 'layer2',
        nodes: nodes.slice(1),
        because: 'notOwner',
        sentence: 'another node was elected',
        advice: 'nothing to do',
      },
    ],
  }
  const holders = Object.fromEntries([
    ...rows.map(({ address }) => [address, { routing: [] }]),
    ...three.map(i => [ip(i), { routing: [], standby: nodes[i % 3] }]),
    [ip(4), { routing: nodes }],
  ])
  return { parts, rows, explanation, succession: { plan: 1, holders } }
}

const clusters = {
  long: cluster(longName, ipv6),
  short: cluster(shortName, ipv4),
  large: cluster(longName, ipv6, 10_000),
}

/** Serves the built dashboard for each cluster at `/NAME/`. */
const server = createServer(async (request, response) => {
  const { pathname } = new URL(request.url ?? '/', 'http://localhost')
  const [, name, ...path] = pathname.split('/')
  const { parts, rows, explanation, succession } = clusters[name as keyof typeof clusters]
  const resource = path.at(-1) || 'index.html'
  const file = pageFileNames.find(known => known === resource)
  if (file) {
    const { type, body } = await pageFile(file)
    response
      .writeHead(200, { 'content-type': type, 'content-security-policy': contentSecurityPolicy })
      .end(body)
  } else if (resource === 'stream') {
    const send = (event: string, data: unknown): boolean =>
      response.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)
    response.writeHead(200, { 'content-type': 'text/event-stream' })
    send('parts', parts)
    send('rows', { rows, gone: [], reset: true, total: rows.length })
    const beats = setInterval(() => send('beat', { now: new Date().toISOString() }), 5000)
    response.on('close', () => clearInterval(beats))
  } else response.end(JSON.stringify(resource === 'explanation' ? explanation : succession))
})

describeLab('the layout of the dashboard', ['chromium'], () => {
  let browser: LabBrowser
  const open = async (name: keyof typeof clusters, width: number, height = 900): Promise<Page> => {
    const page = await browser.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${name}/`)
    await page.setViewportSize({ width, height })
    return page
  }
  /** Touch targets have a minimum size only in the phone layout. */
  const problems = async (page: Page): Promise<readonly string[]> =>
    (await layoutProblems(page)).filter(
      text => (page.viewportSize()?.width ?? 0) <= 760 || !/ is [\d.]+ by /.test(text),
    )

  beforeAll(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    browser = await LabBrowser.start()
  })

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    server.close()
  })

  it.each(['long', 'short'] as const)(
    'shows every cell in full at every width, with %s names',
    async name => {
      const page = await open(name, 390)
      await page.locator('td.next', { hasText: /work/ }).first().waitFor()
      for (const width of [390, 761, 1024, 1180, 1280, 1920]) {
        await page.setViewportSize({ width, height: 900 })
        for (const view of ['Nodes', 'BGP', 'Pools', 'Addresses']) {
          await page.getByRole('link', { name: new RegExp(`^${view}`) }).click()
          await page.getByRole('region', { name: new RegExp(`^${view}`) }).waitFor()
          if (view === 'Addresses') await page.locator('td.next', { hasText: /work/ }).first().waitFor()
          await expect.poll(() => problems(page), { message: `${width} ${view}` }).toEqual([])
          await browser.screenshot(page, `layout-${name}-${width}-${view.toLowerCase()}`)
        }
        await page.locator('tbody .open').first().click()
        await page.getByText('Not announced by').waitFor()
        expect(await problems(page), `${width} details`).toEqual([])
        if (width === 390 || width === 1280) expect(await accessibilityViolations(page)).toEqual([])
        await page.keyboard.press('Escape')
      }
      expect(browser.errors).toEqual([])
      await page.close()
    },
  )

  it.each([390, 1280])('keeps columns and row heights while 10,000 VIPs scroll at %i pixels', async width => {
    const page = await open('large', width)
    const geometry = (): Promise<unknown> =>
      page.evaluate(() => ({
        columns: [...document.querySelectorAll<HTMLElement>('thead th')].map(cell => [
          cell.offsetLeft,
          cell.offsetTop,
        ]),
        heights: [...new Set([...document.querySelectorAll('tbody tr')].map(row => row.clientHeight))],
      }))
    await page.locator('td.next', { hasText: 'none' }).first().waitFor()
    await expect.poll(() => problems(page)).toEqual([])
    const before = await geometry()
    await page.getByRole('region', { name: 'Addresses' }).evaluate(element => {
      element.scrollTop = element.scrollHeight
    })
    await page.locator('td.next', { hasText: /work/ }).first().waitFor()
    expect(await geometry()).toEqual(before)
    expect(await problems(page)).toEqual([])
    expect(await page.locator('tbody tr').count()).toBeLessThan(60)
    await page.close()
  })

  it('shows the details down to "Not announced by" in a window that is 460 pixels tall', async () => {
    const page = await open('short', 1240, 460)
    await page.locator('tbody .open').first().click()
    await page.getByText('Not announced by').waitFor()
    await browser.screenshot(page, 'layout-short-window')
    const { top, bottom } = await page
      .locator('.details')
      .evaluate(element => element.getBoundingClientRect().toJSON())
    expect(top).toBeGreaterThan(-1)
    expect(bottom).toBeLessThanOrEqual(460)
    expect(await problems(page)).toEqual([])
    await page.close()
  })
})
