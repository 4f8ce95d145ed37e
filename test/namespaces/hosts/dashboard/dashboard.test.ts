/// <reference lib="dom" />
import type { ChildProcess } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { findRouter } from '@carillon/cli/unstable'
import type { SpeakerEvent, SpeakerStatus } from '@carillon/core'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { accessibilityViolations } from '../../../support/lab/axe.ts'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { layoutProblems } from '../../../support/lab/layout-problems.ts'
import { l2, node, pool, service } from '../../../support/lab/manifests.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c'] as const
const views = ['Addresses', 'Nodes', 'BGP', 'Pools'] as const
const apps = [
  'web',
  'api',
  'auth',
  'mail',
  'git',
  'queue',
  'cache',
  'search',
  'metrics',
  'registry',
  'ingest',
  'logs',
]

const manifests = [
  pool('lan', '10.77.0.100-10.77.0.120', 'fd77::100-fd77::120'),
  l2('lan', { ipAddressPools: ['lan'] }),
  ...nodes.map(name => node(name)),
  ...apps.map((name, i) => service(name, { addresses: [`10.77.0.${100 + i}`] })),
  service('gateway', {
    addresses: ['10.77.0.120', 'fd77::120'],
    spec: { ipFamilyPolicy: 'PreferDualStack' },
  }),
  service('lost', { addresses: ['172.16.0.1'] }),
].join('')

/** Viewports of a phone, and of a 1280 by 1024 window at 200% zoom. */
const narrow = [
  [390, 844],
  [640, 512],
] as const

/** Every node joins through the same two seed nodes. */
const joining = ['--gossip-join', '10.77.0.11', '--gossip-join', '10.77.0.12']

/** The BGP router. `routed` adds a pool for it, and a BFD profile slow enough for a loaded machine. */
const router = '10.77.0.2'
const routed = `${pool('routed', '10.99.0.0/28')}---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: routed }
spec: { ipAddressPools: [routed] }
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: { name: calm }
spec: { receiveInterval: 300, transmitInterval: 300, detectMultiplier: 5 }
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor-1 }
spec: { myASN: 64512, peerASN: 64513, peerAddress: ${router}, connectTime: 1s, bfdProfile: calm }
${service('shop', { addresses: ['10.99.0.1'] })}${service('portal', { addresses: ['10.99.0.2'] })}`

/** The cell texts of a table, by row. */
const cells = (page: Page, kind: string): Promise<readonly (readonly string[])[]> =>
  page
    .locator(`table.${kind} tbody tr`)
    .evaluateAll(all => all.map(row => [...row.children].map(cell => cell.textContent ?? '')))

/** The rows of the address table, by address. */
const table = async (page: Page): Promise<ReadonlyMap<string, readonly string[]>> => {
  const rows = await cells(page, 'addresses')
  return new Map(rows.map(row => [row[0] ?? '', row]))
}

const ownersIn = (status: SpeakerStatus): ReadonlyMap<string, string | null> =>
  new Map(status.services.flatMap(({ addresses, owner }) => addresses.map(address => [address, owner])))

describeLab('the dashboard of a three-node cluster', ['chromium', 'bird'], () => {
  let lab: SpeakerLab
  let browser: LabBrowser
  let page: Page
  let killed = ''
  let follower: ChildProcess
  const followed = { out: '', err: '' }
  const at = (node: string): string => `http://10.77.0.1${nodes.indexOf(node as 'node-a') + 1}:7472/`
  const show = (view: (typeof views)[number]): Promise<void> =>
    page.getByRole('link', { name: new RegExp(`^${view}`) }).click()
  const status = async (node: string): Promise<SpeakerStatus> =>
    eventually(`the status of ${node}`, () => lab.status(node))

  beforeAll(async () => {
    lab = await SpeakerLab.build('page', { nodes, manifests, gossip: 'fast' })
    await lab.start(nodes, [...joining, '--http', '0.0.0.0:7472'])
    await lab.waitForStatus(
      'node-a',
      'three alive members',
      ({ members }) => members.filter(({ liveness }) => liveness === 'alive').length === 3,
    )
    follower = lab.net.spawn('node-a', process.execPath, [bin, 'events', '--follow', '--json'])
    follower.stdout?.on('data', (chunk: Buffer) => {
      followed.out += chunk
    })
    follower.stderr?.on('data', (chunk: Buffer) => {
      followed.err += chunk
    })
    browser = await LabBrowser.start(lab.net.namespace('client'))
    page = await browser.open(at('node-a'))
  })

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await lab?.[Symbol.asyncDispose]()
  })

  it('shows the owner and the standby of each address on every node', async () => {
    const { services } = await status('node-b')
    for (const node of nodes) {
      const tab = node === 'node-a' ? page : await browser.open(at(node))
      await tab.getByText('view from node').waitFor()
      const expected = services.flatMap(({ state, name, addresses, owner, succession }) =>
        state === 'assigned'
          ? addresses.map(address => [address, `default/${name}`, 'serving', 'lan', owner, succession[1]])
          : [],
      )
      await expect
        .poll(async () => [...(await table(tab)).values()].map(row => row.slice(0, 7).toSpliced(5, 1)).sort())
        .toEqual(expected.sort())
      if (tab !== page) await tab.close()
    }
  })

  it('shows the liveness, health score, load and memory of every node, and the pool usage', async () => {
    await show('Nodes')
    for (const node of nodes) {
      const row = page.locator('table.nodes tbody tr', { hasText: node })
      await row.locator('td.memory', { hasText: 'MB' }).waitFor()
      expect(await row.locator('td.liveness').textContent()).toBe('up')
      expect(await row.locator('td.checks').textContent()).toBe('ok')
      expect(await row.locator('td.health').textContent()).toMatch(/^\d+$/)
      expect(await row.locator('td.load').textContent()).toMatch(/^\d+\.\d\d$/)
    }
    await browser.screenshot(page, 'nodes')
    await show('Pools')
    await expect
      .poll(() => page.getByRole('meter', { name: 'IPv4 of lan' }).getAttribute('aria-valuetext'))
      .toBe('13 of 21')
    await show('BGP')
    await page.getByText('No node has a BGP session').waitFor()
    await show('Addresses')
  })

  it('explains why a Service is pending and how to fix it', async () => {
    const attention = page.getByRole('region', { name: /Needs attention/ })
    await attention.getByText('default/lost has no address').waitFor()
    expect(await attention.textContent()).toContain(
      'the requested address 172.16.0.1 is in no IPAddressPool: ask for one that is, or add it to a pool',
    )
  })

  it('supports searching, navigating rows, and opening and closing details by keyboard', async () => {
    await page.keyboard.press('/')
    await page.keyboard.type('default/m')
    await expect.poll(() => page.locator('table.addresses tbody tr').count()).toBe(2)
    await page.keyboard.press('Escape')
    await expect.poll(() => page.locator('table.addresses tbody tr').count()).toBe(14)
    await page.getByRole('button', { name: '10.77.0.100', exact: true }).focus()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('ArrowUp')
    await page.keyboard.press('Enter')
    const details = page.getByRole('region', { name: '10.77.0.101' })
    await details.getByRole('heading', { name: 'Failover order' }).waitFor()
    const owner = ownersIn(await status('node-a')).get('10.77.0.101')
    expect(await details.locator('ol.line li').first().textContent()).toContain(
      `${owner}owner, elected by the smallest SHA-256`,
    )
    expect(await details.locator('ol.line li').count()).toBe(3)
    expect(await details.locator('ol.line li span').last().textContent()).toBe('standby')
    await details.getByText('another node was elected').waitFor()
    await page.keyboard.press('Escape')
    await details.waitFor({ state: 'detached' })
    expect(await page.evaluate(() => document.activeElement?.textContent)).toBe('10.77.0.101')
  })

  it('exposes tables, headings and sort order to screen readers', async () => {
    const addresses = page.getByRole('table')
    expect(await addresses.getAttribute('aria-rowcount')).toBe('15')
    expect(await addresses.getByRole('columnheader').allTextContents()).toEqual([
      'Address',
      'Service',
      'Verdict',
      'Pool',
      'Owner',
      'Held for',
      'Standby',
      'Protocol',
    ])
    expect(await addresses.getByRole('rowheader').count()).toBe(14)
    expect((await page.getByRole('heading', { level: 1 }).textContent())?.trim()).toBe('Carillon')
    await page.getByRole('button', { name: 'Owner', exact: true }).click()
    await expect
      .poll(() => addresses.getByRole('columnheader', { name: 'Owner' }).getAttribute('aria-sort'))
      .toBe('ascending')
    await page.getByRole('button', { name: 'Address', exact: true }).click()
    expect(await page.locator('[aria-live], [role="status"], [role="alert"]').count()).toBe(1)
  })

  it('has a top-to-bottom Tab order with a visible focus outline', async () => {
    const search = page.getByRole('searchbox')
    await search.focus()
    await page.keyboard.press('Shift+Tab')
    expect(await search.evaluate(element => element === document.activeElement)).toBe(false)
    const walked: string[] = []
    for (let i = 0; i < 16; i++) {
      await page.keyboard.press('Tab')
      const at = page.locator(':focus')
      const [name, outline] = await at.evaluate(element => [
        element.getAttribute('aria-label') ?? element.textContent ?? '',
        getComputedStyle(element).outlineStyle,
      ])
      expect([name, outline]).toEqual([name, 'solid'])
      // The number of problems varies, because nodes on a loaded machine may be reported as slow.
      walked.push(name.replace(/^\d+ problems? needs?/, 'something needs'))
    }
    expect(walked).toEqual([
      'Search by address, Service, pool or node',
      'Theme: auto',
      'something needs attention',
      'Addresses 14',
      'Nodes 3',
      'BGP 0',
      'Pools 1',
      'Addresses',
      'Address',
      'Service',
      'Verdict',
      'Pool',
      'Owner',
      'Held for',
      '10.77.0.100',
      ownersIn(await status('node-a')).get('10.77.0.100'),
    ])
    // Keyboard users can skip a long table.
    const jump = page.getByRole('button', { name: /\d+ problems? needs? attention/ })
    await jump.focus()
    await page.keyboard.press('Enter')
    expect(await page.locator(':focus').textContent()).toMatch(/^Needs attention/)
  })

  it('has no accessibility violations in the light and dark themes', async () => {
    for (const theme of ['light', 'dark'] as const) {
      await page.getByRole('button', { name: 'Theme' }).click()
      await expect.poll(() => page.locator('html').getAttribute('data-theme')).toBe(theme)
      for (const view of views) {
        await show(view)
        expect(await accessibilityViolations(page), `${theme} ${view}`).toEqual([])
      }
    }
    await show('Addresses')
    await browser.screenshot(page, 'three-dark')
    await page.getByRole('button', { name: 'Theme' }).click()
  })

  it('shows a failover live, with the failed node, the detection time and the new owners', async () => {
    const before = ownersIn(await status('node-a'))
    const victim = before.get('10.77.0.104') === 'node-a' ? 'node-c' : (before.get('10.77.0.104') as string)
    const lost = [...before].filter(([, owner]) => owner === victim).map(([address]) => address)
    expect(lost.length).toBeGreaterThan(0)
    // Record the live region announcements that a screen reader would speak.
    await page.evaluate(() => {
      document.body.dataset.sameDocument = 'yes'
      const said: string[] = []
      const place = document.querySelector('[role="status"]')
      const note = (): unknown => said.push(place?.textContent ?? '')
      if (place)
        new MutationObserver(note).observe(place, { characterData: true, childList: true, subtree: true })
      Object.assign(globalThis, { said })
    })
    killed = victim
    lab.signal(victim, 'SIGKILL')
    const timeline = page.getByRole('region', { name: 'Events' })
    await timeline.getByText(`${victim} is down`).first().waitFor()
    await timeline
      .getByText(/about (\d+ ms|\d\.\d s) after last contact/)
      .first()
      .waitFor()
    const shown = async (column: number): Promise<readonly (string | undefined)[]> => {
      const rows = await table(page)
      return lost.map(address => rows.get(address)?.[column])
    }
    await expect.poll(() => shown(3)).not.toContain(victim)
    expect((await shown(4)).filter(since => since?.includes('≥'))).toEqual([])
    await page
      .getByRole('region', { name: /Needs attention/ })
      .getByText(`${victim} is down`)
      .waitFor()
    await expect.poll(() => page.getByRole('status').textContent()).toContain(`${victim} is down`)
    await page.setViewportSize({ width: 1280, height: 720 })
    await browser.screenshot(page, 'takeover')
    await page.setViewportSize({ width: 1440, height: 900 })
    await show('Nodes')
    const row = page.locator('table.nodes tbody tr', { hasText: victim })
    expect(await row.locator('td.liveness').textContent()).toBe('down')
    expect(await row.locator('td.owns').textContent()).toBe('0')
    await show('Addresses')
    expect(await page.locator('body').getAttribute('data-same-document')).toBe('yes')
    expect([...ownersIn(await status('node-a')).values()]).not.toContain(victim)
    const said = await page.evaluate(() => (globalThis as unknown as { said: readonly string[] }).said)
    const failures = said.filter(text => text.includes('is down'))
    expect(failures).toHaveLength(1)
    expect(failures[0]).toMatch(new RegExp(`^${victim} is down: \\d Services moved\\.`))
  })

  it('shows since when its data is stale after a connection loss, and reconnects', async () => {
    lab.signal('node-a', 'SIGKILL')
    const banner = page.locator('.banner')
    await banner.waitFor()
    expect(await banner.textContent()).toMatch(
      /^Not up to date\. The last update from node-a arrived at \d\d:\d\d:\d\d, \d+ s ago\. Showing the last known state; reconnecting\.$/,
    )
    expect(await page.locator('table.addresses tbody tr').count()).toBe(14)
    await browser.screenshot(page, 'connection-lost')
    await lab.start(['node-a'], [...joining, '--http', '0.0.0.0:7472'])
    await banner.waitFor({ state: 'detached' })
    await page.locator('.connection.live').waitFor()
  })

  it('reports an unreachable speaker if its first connection fails, and keeps trying', async () => {
    const tab = await browser.open(at('node-a'))
    await tab.route('**/api/v1/stream', route => route.abort())
    await tab.reload()
    await tab.getByText('The speaker is unreachable.').waitFor()
    // The banner announces a last known state, and there is none.
    expect(await tab.locator('.banner').count()).toBe(0)
    await tab.unrouteAll()
    await tab.locator('.connection.live').waitFor()
    await tab.close()
  })

  describe('with a router', () => {
    const sessions = (): Promise<readonly (readonly string[])[]> => cells(page, 'sessions')
    const startRouter = async (): Promise<void> => {
      const neighbours = nodes.map((node, i) => ({
        name: node.replace('-', '_'),
        address: `10.77.0.1${i + 1}`,
      }))
      const folder = join(lab.folder, 'router')
      await mkdir(folder, { recursive: true })
      const place = { net: lab.net, host: 'router', routerId: router, folder }
      await (await findRouter('bird')).start({ ...place, asn: 64513, neighbours, neighbourAsn: 64512 })
    }
    /** The session rows without the duration column. */
    const seen = async (): Promise<readonly (readonly string[])[]> =>
      (await sessions()).map(row => row.filter((_, column) => column !== 4))
    const established = nodes.map(node => [`tor-1 ${router}`, node, '64513', 'Established', '2', 'up', ''])

    it('shows the BGP sessions of all nodes, with uptime and route count', async () => {
      await lab.net.host('router')
      await lab.net.join('switch', 'router', [`${router}/24`])
      await startRouter()
      await lab.start([killed], [...joining, '--http', '0.0.0.0:7472'])
      await lab.edit(`${manifests}${routed}`)
      await show('BGP')
      await expect.poll(seen, { timeout: 20_000 }).toEqual(established)
      for (const [, , , , lasting] of await sessions()) expect(lasting).toMatch(/^\d+ s$/)
      expect(await page.locator('.tile', { hasText: 'BGP sessions' }).textContent()).toBe(
        'BGP sessions3all up',
      )
      await browser.screenshot(page, 'sessions')
      await show('Addresses')
      await expect
        .poll(() => table(page).then(rows => rows.get('10.99.0.1')?.slice(1)))
        .toEqual(['default/shop', 'serving', 'routed', 'node-a, node-b, node-c (BGP)', '–', '–', 'BGP'])
      await page.getByRole('button', { name: '10.99.0.1', exact: true }).click()
      const details = page.getByRole('region', { name: '10.99.0.1' })
      await details.getByText('10.99.0.1/32 by node-a, node-b, node-c, bgp, to tor-1').waitFor()
      await page.keyboard.press('Escape')
      await show('BGP')
    })

    it('truncates no content on a laptop screen', async () => {
      await page.setViewportSize({ width: 1280, height: 800 })
      for (const view of views) {
        await show(view)
        const cut = (await layoutProblems(page)).filter(text => text.includes('cut off'))
        expect(cut, view).toEqual([])
        await browser.screenshot(page, `1280-${view.toLowerCase()}`)
      }
      await page.setViewportSize({ width: 1440, height: 900 })
    })

    it('fits phone and zoomed viewports, and still shows owner, standby and reason', async () => {
      for (const [width, height] of narrow) {
        await page.setViewportSize({ width, height })
        for (const view of views) {
          await show(view)
          expect(await layoutProblems(page), `${width} ${view}`).toEqual([])
          await browser.screenshot(page, `${width}-${view.toLowerCase()}`)
        }
        expect(await accessibilityViolations(page)).toEqual([])
        await show('Addresses')
        const { services } = await status('node-a')
        const { owner, succession } = services.find(({ name }) => name === 'git') ?? {}
        const row = page.getByRole('row', { name: '10.77.0.104' })
        await row.getByRole('button', { name: owner as string }).waitFor()
        await row.getByRole('cell', { name: succession?.[1] as string }).waitFor()
        await row.getByRole('button', { name: '10.77.0.104' }).click()
        const details = page.getByRole('region', { name: '10.77.0.104' })
        const reason = details.getByText('another node was elected')
        await reason.scrollIntoViewIfNeeded()
        expect(await layoutProblems(page)).toEqual([])
        await browser.screenshot(page, `${width}-details`)
        await page.keyboard.press('Escape')
      }
      await page.setViewportSize({ width: 1440, height: 900 })
      await show('BGP')
    })

    it('shows the duration, cause and remedy of a router outage, and clears the warning on recovery', async () => {
      await page.evaluate(() => {
        document.body.dataset.sameDocument = 'yes'
      })
      for (const pid of await lab.net.processes('router')) process.kill(pid, 'SIGKILL')
      const attention = page.getByRole('region', { name: /Needs attention/ })
      const down = attention.locator('li', { hasText: '3 sessions with tor-1 are down' })
      await down.waitFor()
      const soon = { timeout: 10_000 }
      // The session goes down first. The cause appears only after the next connection attempt.
      await expect.poll(() => down.textContent(), soon).toContain('no program listens there')
      expect(await down.textContent()).toContain(
        'Check the router, the AS numbers and password on both sides, and that TCP port 179 is open.',
      )
      const away = async (): Promise<unknown> =>
        (await sessions()).map(([, , , state, lasting, routes, , trouble]) => [
          state,
          lasting,
          routes,
          trouble,
        ])
      const row = [
        expect.stringMatching(/^(Idle|Connect|Active)$/),
        expect.stringMatching(/^\d+ s$/),
        '0 of 2',
        expect.stringContaining(`${router}:179: connect: ECONNREFUSED, no program listens there`),
      ]
      await expect.poll(away, soon).toEqual([row, row, row])
      await expect
        .poll(() => page.locator('.tile', { hasText: 'BGP sessions' }).textContent(), soon)
        .toBe('BGP sessions0 of 33 down')
      await page
        .locator('.tile', { hasText: 'Addresses' })
        .getByText(/^\d down$/)
        .waitFor()
      await page
        .getByRole('region', { name: 'Events' })
        .getByText(/^the session with tor-1 is down: /)
        .waitFor()
      await page.setViewportSize({ width: 390, height: 844 })
      expect(await layoutProblems(page)).toEqual([])
      await page.setViewportSize({ width: 1440, height: 900 })
      await page.emulateMedia({ colorScheme: 'dark' })
      await browser.screenshot(page, 'router-away')
      await startRouter()
      await expect.poll(seen, { timeout: 20_000 }).toEqual(established)
      await down.waitFor({ state: 'detached' })
      await page.emulateMedia({ colorScheme: 'light' })
      expect(await page.locator('body').getAttribute('data-same-document')).toBe('yes')
    })
  })

  it('"carillon events --follow" prints each event once across a speaker restart, and exits on SIGINT', async () => {
    const { events, startedAt } = await status('node-a')
    const lines = (): readonly string[] => followed.out.trim().split('\n')
    const newest = JSON.stringify(events.at(-1))
    await eventually('the newest event to be printed', () => lines().includes(newest) || undefined)
    const printed = lines().map(text => JSON.parse(text) as SpeakerEvent)
    const starts = printed.flatMap(({ type }, at) => (type === 'started' ? at : []))
    expect(starts).toHaveLength(2)
    // The output holds the events of the killed speaker, followed by all events of the running speaker.
    expect(printed.slice(starts[1]).slice(0, events.length)).toEqual(events)
    expect(printed.slice(0, starts[1]).map(({ message }) => message)).toContain(`speaker of node-a started`)
    expect(printed.slice(0, starts[1]).every(({ at }) => at < startedAt)).toBe(true)
    expect(followed.err).toMatch(/^carillon: .*; reconnecting\ncarillon: reconnected to node-a\n$/)
    const ended = new Promise(resolve => follower.once('exit', (...how) => resolve(how)))
    follower.kill('SIGINT')
    expect(await ended).toEqual([0, null])
  })

  it('logged no browser error and sent requests only to the speakers', () => {
    expect(browser.errors).toEqual([])
    expect([...browser.origins].sort()).toEqual(nodes.map(node => new URL(at(node)).origin))
  })
})
