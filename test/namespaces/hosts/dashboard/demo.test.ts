/// <reference lib="dom" />
import { type ChildProcess, spawn } from 'node:child_process'
import type { FrameLocator, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { layoutProblems } from '../../../support/lab/layout-problems.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { bin } from '../../../support/lab/speaker-lab.ts'

describeLab('carillon lab --dashboard', ['chromium'], () => {
  let demo: ChildProcess
  let browser: LabBrowser
  let page: Page
  let dashboard: FrameLocator
  const machine = (name: string): Locator => page.getByRole('group', { name })
  const owners = (): Promise<readonly string[]> => page.locator('.machine.owner b').allTextContents()
  const hues = (elements: Locator): Promise<readonly string[]> =>
    elements.evaluateAll(all => [...new Set(all.map(({ style }) => style.getPropertyValue('--hue')))])

  beforeAll(async () => {
    demo = spawn(process.execPath, [bin, 'lab', '--dashboard'], { stdio: ['ignore', 'pipe', 'inherit'] })
    const url = await new Promise<string>((resolve, reject) => {
      demo.once('exit', code => reject(new Error(`the demo exited with ${code}`)))
      demo.stdout?.on('data', (chunk: Buffer) => {
        const found = /http:\S+/.exec(String(chunk))
        if (found) resolve(found[0])
      })
    })
    browser = await LabBrowser.start()
    page = await browser.open(url, { isFramed: true })
    dashboard = page.frameLocator('iframe')
  })

  afterAll(async () => {
    demo?.kill()
    await browser?.[Symbol.asyncDispose]()
  })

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
