/// <reference lib="dom" />
import { once } from 'node:events'
import { LabNet } from '@carillon/cli/unstable'
import type { FrameLocator, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { layoutProblems } from '../../../support/lab/layout-problems.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { bin } from '../../../support/lab/speaker-lab.ts'

interface Demo {
  readonly url: string
  stop(): Promise<void>
}

/** A browser and demos in a network namespace, where no other program uses a port. */
class DemoLab implements AsyncDisposable {
  readonly browser: LabBrowser
  readonly #net: LabNet

  private constructor(net: LabNet, browser: LabBrowser) {
    this.#net = net
    this.browser = browser
  }

  static async start(): Promise<DemoLab> {
    const net = new LabNet('demo')
    await net.host('laptop')
    return new DemoLab(net, await LabBrowser.start(net.namespace('laptop')))
  }

  async startDemo(...flags: readonly string[]): Promise<Demo> {
    const demo = this.#net.spawn('laptop', process.execPath, [bin, 'lab', '--dashboard', ...flags], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const exited = once(demo, 'exit')
    const url = await new Promise<string>((resolve, reject) => {
      demo.once('exit', code => reject(new Error(`the demo exited with ${code}`)))
      demo.stdout?.on('data', (chunk: Buffer) => {
        const found = /http:\S+/.exec(String(chunk))
        if (found) resolve(found[0])
      })
    })
    const stop = async (): Promise<void> => {
      demo.kill()
      await exited
    }
    return { url, stop }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.browser[Symbol.asyncDispose]()
    await this.#net[Symbol.asyncDispose]()
  }
}

describeLab('carillon lab --dashboard', ['chromium'], () => {
  let lab: DemoLab
  let browser: LabBrowser
  let page: Page
  let dashboard: FrameLocator
  const machine = (name: string): Locator => page.getByRole('group', { name })
  const owners = (): Promise<readonly string[]> => page.locator('.machine.owner b').allTextContents()
  const hues = (elements: Locator): Promise<readonly string[]> =>
    elements.evaluateAll(all => [...new Set(all.map(({ style }) => style.getPropertyValue('--hue')))])

  beforeAll(async () => {
    lab = await DemoLab.start()
    browser = lab.browser
    page = await browser.open((await lab.startDemo()).url, { isFramed: true })
    dashboard = page.frameLocator('iframe')
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('opens without a warning or a gap, and marks the owner', async () => {
    await dashboard.getByText('No alerts.').waitFor()
    expect(await owners()).toEqual(['node-b'])
    expect(await hues(page.locator('#live i'))).toEqual(await hues(machine('node-b')))
    await browser.screenshot(page, 'demo-healthy')
  })

  it('shows a cut link as one gap between two colours, with one time and one alert', async () => {
    await page.setViewportSize({ width: 1280, height: 820 })
    await machine('node-b').getByRole('button', { name: 'Cut the link' }).click()
    await page.getByText(/^\d+ ms downtime$/).waitFor()
    await dashboard.getByText(/^([3-9]|\d\d) s ago$/).waitFor()
    await browser.screenshot(page, 'demo')

    expect(await owners()).toEqual(['node-c'])
    expect(await page.locator('#close-up .lost').count()).toBe(1)
    expect(await hues(page.locator('#close-up .coloured'))).toEqual(
      await hues(machine('node-b').or(machine('node-c'))),
    )
    expect(await dashboard.locator('.attention h3 button').allTextContents()).toEqual(['node-b is down'])
    expect(await dashboard.locator('.timeline').getByText('node-b is down').count()).toBe(1)
    expect(
      await dashboard
        .getByText(/\d ms|dead|not alive/)
        .filter({ visible: true })
        .count(),
    ).toBe(0)
  })

  it.each([1440, 390])('fits %i pixels, with each heading above its column', async width => {
    const viewport = { width, height: width === 390 ? 1700 : 900 }
    await page.setViewportSize(viewport)
    expect(await layoutProblems(page)).toEqual([])
    const lefts = (cells: string): Promise<readonly number[]> =>
      dashboard
        .locator(`${cells}:not(.remarks)`)
        .evaluateAll(all => all.map(cell => cell.getBoundingClientRect().left))

    for (const [view, colorScheme] of [
      ['Addresses', 'light'],
      ['Nodes', 'dark'],
    ] as const) {
      await page.emulateMedia({ colorScheme })
      await dashboard.getByRole('link', { name: view }).click()
      await dashboard.locator(`table.${view.toLowerCase()}`).waitFor()
      await browser.screenshot(page, `demo-${width}-${colorScheme}`)
      expect(await lefts('thead th')).toEqual(await lefts('tbody tr:first-child > *'))
      const cutOff = await dashboard
        .locator('th, td')
        .evaluateAll(all =>
          all.filter(cell => cell.scrollWidth > cell.clientWidth).map(cell => cell.textContent),
        )
      expect(cutOff).toEqual([])
    }
  })

  it('logged no browser error', () => {
    expect(browser.errors).toEqual([])
  })
})

describeLab('the demo during failures, reloads and restarts', ['chromium'], () => {
  let lab: DemoLab
  const poll = <T>(read: () => T) => expect.poll(read, { timeout: 20_000 })
  const dashboardOf = (page: Page): FrameLocator => page.frameLocator('iframe')

  beforeAll(async () => {
    lab = await DemoLab.start()
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  async function open(url: string): Promise<Page> {
    const page = await lab.browser.open(url, { isFramed: true })
    onTestFinished(() => page.close())
    return page
  }

  async function openDemo(...flags: readonly string[]): Promise<Demo & { readonly page: Page }> {
    const demo = await lab.startDemo(...flags)
    onTestFinished(demo.stop)
    return { ...demo, page: await open(demo.url) }
  }

  /** Clicks a button of each node in turn, and waits until the node has its new state. */
  async function click(page: Page, button: string, ...nodes: readonly string[]): Promise<void> {
    for (const name of nodes) {
      const machine = page.getByRole('group', { name })
      await machine.getByRole('button', { name: button }).click()
      await machine.locator(button === 'Restore' ? '.alive' : '.dead').waitFor()
    }
  }

  async function expectView(page: Page, node: string, tab: string): Promise<void> {
    await dashboardOf(page).locator('.seen').getByText(node).waitFor()
    await dashboardOf(page).locator('nav [aria-current]').getByText(tab).waitFor()
    const hash = await dashboardOf(page)
      .locator('html')
      .evaluate(() => location.hash)
    await poll(() => page.evaluate(() => location.search + location.hash)).toBe(`?node=${node}${hash}`)
  }

  async function expectOutage(page: Page, client: string): Promise<void> {
    await page.getByText('All VIPs are down').waitFor()
    await page.getByText(client).waitFor()
    const vips = await page.locator('#down-vips li').allTextContents()
    expect(vips).toHaveLength(8)
    expect(vips).toContain('down 10.77.0.100 default/web')
  }

  const openTab = (page: Page, name: string): Promise<void> =>
    dashboardOf(page).getByRole('link', { name }).click()
  const back = (page: Page): Promise<void> => page.evaluate(() => history.back())

  it('shows the VIP that only node-a may announce as down when node-a fails', async () => {
    const { page } = await openDemo()
    await click(page, 'kill -9', 'node-a')

    await dashboardOf(page).getByRole('row', { name: 'registry' }).locator('.verdict-label.down').waitFor()
    await page.getByText('The client is served by node-b.').waitFor()
    await lab.browser.screenshot(page, 'demo-pinned')
  })

  it('shows all VIPs as down when two nodes are stopped and the third is cut off', async () => {
    const { page } = await openDemo()
    await click(page, 'Stop', 'node-a', 'node-b')
    await page.getByText('The client is served by node-c.').waitFor()
    await click(page, 'Cut the link', 'node-c')

    await expectOutage(page, 'The client gets no response.')
    expect(await page.locator('iframe').isVisible()).toBe(false)
    for (const width of [390, 1024, 1280, 1920]) {
      await page.setViewportSize({ width, height: width === 390 ? 1100 : 800 })
      expect(await layoutProblems(page)).toEqual([])
      await lab.browser.screenshot(page, `demo-outage-${width}`)
    }

    await click(page, 'Restore', 'node-c')
    await page.getByText('The client is served by node-c.').waitFor()
    await expectView(page, 'node-c', 'Addresses')
    expect(await page.locator('#outage').isVisible()).toBe(false)
  })

  it('serves the client again when all links were cut and one is restored', async () => {
    const { page } = await openDemo()
    await click(page, 'Cut the link', 'node-c', 'node-b')
    await page.getByText('The client is served by node-a.').waitFor()
    await click(page, 'Cut the link', 'node-a')
    await page.reload()
    await expectOutage(page, 'The client gets no response.')
    expect(await page.locator('iframe').isVisible()).toBe(false)

    await click(page, 'Restore', 'node-c')
    await page.getByText('The client is served by node-c.').waitFor()
  })

  it.each(['kill -9', 'Freeze', 'Stop'])(
    'explains why the client is served after %s on all nodes',
    async button => {
      const { page } = await openDemo()
      await click(page, button, 'node-a', 'node-b', 'node-c')
      await expectOutage(page, 'through its ARP cache')
      // Only the dashboard of a speaker that has exited reports that it is out of date.
      expect(await page.locator('iframe').isVisible()).toBe(button !== 'Freeze')

      await page.reload()
      await expectOutage(page, 'through its ARP cache')
      if (button !== 'Freeze') await dashboardOf(page).getByText('is unreachable').first().waitFor()
      await lab.browser.screenshot(page, `demo-all-${button.slice(0, 4).toLowerCase()}`)
    },
  )

  it('keeps the view when the viewed node fails, after a reload, and in another browser', async () => {
    const { page } = await openDemo()
    await openTab(page, 'Nodes')
    await expectView(page, 'node-c', 'Nodes')

    await click(page, 'kill -9', 'node-c')
    await expectView(page, 'node-b', 'Nodes')
    await page.getByText('The speaker of node-c is unreachable.').waitFor()
    await lab.browser.screenshot(page, 'demo-switched')

    await click(page, 'Restore', 'node-c')
    await page.reload()
    await expectView(page, 'node-b', 'Nodes')
    await expectView(await open(page.url()), 'node-b', 'Nodes')
  })

  it.each([false, true])(
    'undoes one step with each Back, and stays on a healthy node (reload: %s)',
    async reloads => {
      const { page } = await openDemo()
      await openTab(page, 'Nodes')
      await openTab(page, 'Pools')
      await expectView(page, 'node-c', 'Pools')
      const entries = await page.evaluate(() => history.length)

      await click(page, 'Cut the link', 'node-c')
      await expectView(page, 'node-b', 'Pools')
      if (reloads) await page.reload()
      await expectView(page, 'node-b', 'Pools')
      expect(await page.evaluate(() => history.length)).toBe(entries)

      await back(page)
      await expectView(page, 'node-b', 'Nodes')
      await back(page)
      await expectView(page, 'node-b', 'Addresses')
      await page.evaluate(() => history.forward())
      await expectView(page, 'node-b', 'Nodes')
      expect(await page.evaluate(() => history.length)).toBe(entries)
    },
  )

  it('follows an edited URL, and ignores an unknown node', async () => {
    const { page, url } = await openDemo()
    await page.goto(`${url}?node=../state#pools`)
    await expectView(page, 'node-c', 'Pools')

    await page.goto(`${url}?node=node-c#nodes`)
    await expectView(page, 'node-c', 'Nodes')
    await back(page)
    await expectView(page, 'node-c', 'Pools')
  })

  it('recovers an open page when the demo restarts, also with other nodes', async () => {
    const { page, url, stop } = await openDemo()
    expect(url).toBe('http://127.0.0.1:7470/')
    await openTab(page, 'Nodes')
    await stop()
    await page.getByText('The demo has ended.').waitFor()

    onTestFinished((await lab.startDemo('--pair')).stop)
    await expectView(page, 'node-b', 'Nodes')
    await dashboardOf(page).locator('.connection.live').waitFor()
    expect(await page.locator('.machine b').allTextContents()).toEqual(['node-a', 'node-b'])
  })

  it('runs a second demo on a free port', async () => {
    const first = await openDemo()
    const second = await openDemo()
    expect(second.url).not.toBe(first.url)

    await click(second.page, 'Cut the link', 'node-b')
    await second.page.getByText('The client is served by node-c.').waitFor()
    await first.page.getByText('The client is served by node-b.').waitFor()
  })

  it('logged no browser error, except for requests to a speaker that is not running', () => {
    const stoppedSpeaker = /status of 503/
    // After the restart as a pair, the frame of node-c may reconnect before the page has learnt that this node is gone.
    const removedSpeaker = /status of 404 .* at http:\/\/127\.0\.0\.1:7470\/nodes\/node-c\/api\/v1\/stream$/
    const others = lab.browser.errors.filter(
      error => !stoppedSpeaker.test(error) && !removedSpeaker.test(error),
    )
    expect(others).toEqual([])
  })
})
