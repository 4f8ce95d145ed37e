import { get } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import type { Printer } from '../../terminal.ts'
import { type LabReport, runFailoverDemo } from '../failover-demo.ts'
import { serveDemo } from './demo-server.ts'
import { SimulatedLab } from './simulated-lab.ts'

const three = ['node-a', 'node-b', 'node-c']

it.each([[three], [three.slice(0, 2)]])('the demo moves the VIP ten times among %j', async nodes => {
  const reports: LabReport[] = []
  const terminal = { json: (report: LabReport) => reports.push(report) } as unknown as Printer
  await using lab = new SimulatedLab(nodes)
  expect(await runFailoverDemo(lab, { keep: false, json: true }, terminal)).toBe(0)
  const [{ moves, stays }] = reports as [LabReport]
  expect(moves.map(({ changes }) => changes)).toEqual(Array(10).fill(1))
  expect(stays).toMatchObject([{ changes: 0 }])
  const cut = moves.find(({ what }) => what.endsWith('is cut'))
  expect(cut?.gapMs).toBeGreaterThan(50)
  expect(cut?.gapMs).toBeLessThan(300)
})

async function dashboard() {
  const lab = new SimulatedLab(three)
  await lab.build()
  await lab.pause(3000)
  const server = await serveDemo(lab, 0)
  onTestFinished(() => server.close())
  const origin = server.listeningOrigin
  const click = async (path: string, headers = {}): Promise<number> => {
    const { status } = await fetch(`${origin}/nodes/${path}`, { method: 'POST', headers })
    await lab.pause(3000)
    return status
  }
  const state = async () => (await fetch(`${origin}/state`)).json()
  return { origin, click, state }
}

it.each(['cut', 'kill', 'freeze', 'stop'])(
  'the button %s moves the VIP, and restore moves it back',
  async action => {
    const { click, state, origin } = await dashboard()
    expect(await state()).toMatchObject({ client: 'The client is served by node-b.' })
    await click(`node-b/${action}`)
    expect(await state()).toMatchObject({
      client: expect.stringContaining('served by node-c'),
      nodes: three.map(name => ({ name, isOwner: name === 'node-c' })),
      transition: { from: 'node-b', to: 'node-c', ...(action !== 'cut' && { downtimeMs: 0 }) },
    })
    await click('node-b/restore')
    expect(await state()).toMatchObject({
      client: expect.stringContaining('served by node-b'),
      nodes: three.map(name => ({ name, state: 'up' })),
    })
    const order = await fetch(`${origin}/nodes/node-b/api/v1/succession?of=10.77.0.100`)
    expect(await order.text()).toContain('node-c')
  },
)

it('explains a client that still reaches a failed node while another node owns the VIP', async () => {
  const { click, state } = await dashboard()
  for (const path of ['node-a/stop', 'node-b/cut', 'node-c/kill', 'node-b/restore']) await click(path)

  expect(await state()).toMatchObject({
    client: 'The client still reaches node-c through its ARP cache.',
    nodes: three.map(name => ({ name, isOwner: name === 'node-b' })),
    downVips: [],
  })
})

it('the control page uses the style sheet of the dashboard', async () => {
  const { origin } = await dashboard()
  const read = async (path: string): Promise<string> => (await fetch(`${origin}${path}`)).text()

  expect(await read('/')).toContain('href="page.css"')
  expect(await read('/page.css')).toBe(await read('/nodes/node-a/page.css'))
})

it('the dashboard refuses requests of other sites', async () => {
  const { click, state, origin } = await dashboard()
  expect(await click('node-b/kill', { origin: 'https://example.com' })).toBe(403)
  expect(await state()).toMatchObject({ client: 'The client is served by node-b.' })
  const status = await new Promise(resolve =>
    get(origin, { headers: { host: 'example.com' } }, response => resolve(response.resume().statusCode)),
  )
  expect(status).toBe(403)
})
