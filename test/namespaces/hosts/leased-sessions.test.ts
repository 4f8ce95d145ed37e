// A leased VIP of `carillon run`, judged by a client with one open session.
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { FileHosts } from '../../support/lab/file-hosts.ts'
import { describeLab } from '../../support/lab/needs.ts'

const program = fileURLToPath(new URL('../../support/programs/database.mjs', import.meta.url))
const vip = '10.77.0.240'
const nodes = ['db-1', 'db-2', 'db-3']
const poll = { timeout: 30_000, interval: 100 }

describeLab("the Patroni guide's file", ['nft'], () => {
  let site: FileHosts
  let round = 0
  const session = () => `session-${round}`
  const lines = () => site.lab.log(session()).split('\n').filter(Boolean)
  const status = async (node: string) => (await site.lab.carillon(node, 'status')).stdout
  const setRoles = (roles: Record<string, number>) => site.lab.file('roles.json', JSON.stringify(roles))

  /** Waits for further acknowledgements, and expects that the session has never broken. */
  async function expectSurvival(): Promise<void> {
    const before = lines().length
    await expect.poll(() => lines().length > before + 20 || lines().includes('broken'), poll).toBe(true)
    expect(new Set(lines())).toEqual(new Set(['db-1']))
  }

  async function restart(node: string, signal: NodeJS.Signals): Promise<void> {
    await site.lab.stop(node, signal)
    site.launch(node)
    await site.lab.waitForCluster()
  }

  /** Opens 300 sessions that wait for the server. The returned function counts the open sessions. */
  async function openWaiters(): Promise<() => number> {
    site.lab.launch('client', [process.execPath, program, 'wait', vip, '300'], { name: 'waiters' })
    const open = () => Number(site.lab.log('waiters').trim().split('\n').at(-1))
    await expect.poll(open, poll).toBe(300)
    return open
  }

  beforeAll(async () => {
    site = await FileHosts.build('sessions', nodes)
    const { lab } = site
    const roles = await setRoles({ 'db-1': 0 })
    for (const node of nodes)
      lab.launch(node, [process.execPath, program, 'serve', node, roles], { name: `database-${node}` })
    const [, guide = ''] = /```yaml\n(.*?)```/s.exec(readFileSync('docs/hosts/leased-vip.md', 'utf8')) ?? []
    const key = await lab.file('gossip.key', Buffer.alloc(32, 1).toString('base64'))
    await site.start(
      guide
        .replace(/^peers:.*\n/, '')
        .replace('/etc/carillon/gossip.key', key)
        .replace('192.168.1.240', vip),
    )
  })
  afterAll(() => site?.[Symbol.asyncDispose]())

  beforeEach(async () => {
    await setRoles({ 'db-1': 0 })
    await expect.poll(() => status('db-1'), poll).toMatch(/db-1 .* serving/)
    round++
    site.lab.launch('client', [process.execPath, program, 'write', vip], { name: session() })
    await expectSurvival()
    return async () => void (await site.lab.stop(session()))
  })

  it('shows no warning on any host', async () => {
    for (const node of nodes) {
      await expect.poll(() => status(node), poll).not.toMatch(/warning|fault|error|standby/)
      expect((await site.lab.carillon(node, 'doctor')).stdout).not.toMatch(/^(warning|error) +speaker/m)
    }
  })

  it('keeps the session while the check is slow', async () => {
    await setRoles({ 'db-1': 2000 })
    await pause(6000)
    await expectSurvival()
  })

  it('serves for 5 s while the API restarts, and keeps the session until it has returned', async () => {
    await setRoles({ 'db-1': -1 })
    await pause(1000)
    await expectSurvival()
    await expect.poll(() => site.holders(vip), { ...poll, timeout: 10_000 }).toEqual([])
    await setRoles({})
    await pause(1000)
    await setRoles({ 'db-1': 0 })
    await expectSurvival()
  })

  it('keeps the session if the API declines for a moment', async () => {
    await setRoles({})
    await expect.poll(() => site.holders(vip), poll).toEqual([])
    await setRoles({ 'db-1': 0 })
    await expectSurvival()
  })

  it('resets every waiting client after a demotion', async () => {
    const open = await openWaiters()
    await setRoles({})
    await expect.poll(open, poll).toBe(0)
  })

  it.each(['SIGTERM', 'SIGINT'] as const)('resets every waiting client on %s', async signal => {
    const open = await openWaiters()
    await site.lab.stop('db-1', signal)
    await expect.poll(open, poll).toBe(0)
    site.launch('db-1')
  })

  it('resets every waiting client when it learns of another term, although the VIP has left', async () => {
    const open = await openWaiters()
    await site.lab.stop('db-1', 'SIGQUIT')
    await setRoles({ 'db-2': 0 })
    await expect.poll(() => site.holders(vip), poll).toEqual(['db-2'])
    expect(open()).toBe(300)
    site.launch('db-1')
    await expect.poll(open, poll).toBe(0)
    await expect.poll(() => site.holders(vip), { timeout: 3000 }).toEqual(['db-2'])
  })

  it('keeps the session while a second host passes the check', async () => {
    await setRoles({ 'db-1': 0, 'db-2': 0, 'db-3': 0 })
    await pause(4000)
    await expectSurvival()
  })

  it.each(['SIGQUIT', 'SIGKILL'] as const)(
    'keeps the session through a rolling restart by %s',
    async signal => {
      for (const node of nodes.toReversed()) {
        await restart(node, signal)
        await expect.poll(() => status('db-1'), poll).toMatch(/db-1 .* serving/)
        await pause(2500)
        await expectSurvival()
      }
    },
  )

  it.each([200, 3000])('keeps the session through %i ms without a carrier', async ms => {
    await site.lab.setCarrier('db-1', 'down')
    await pause(ms)
    await site.lab.setCarrier('db-1', 'up')
    await pause(2000)
    await expectSurvival()
  })

  it('resets a session that has waited through the term of another host', async () => {
    const { lab } = site
    lab.signal(session(), 'SIGSTOP')
    await lab.stop('db-1', 'SIGKILL')
    await setRoles({ 'db-2': 0 })
    await expect.poll(() => site.holders(vip), poll).toContain('db-2')
    await setRoles({ 'db-1': 0 })
    await expect.poll(() => site.holders(vip), poll).not.toContain('db-2')
    site.launch('db-1')
    await expect.poll(() => status('db-1'), poll).toMatch(/db-1 .* serving/)
    lab.signal(session(), 'SIGCONT')
    await expect.poll(lines, poll).toContain('broken')
  })

  it.each([
    ['refuses', { 'db-2': 0 }],
    ['resets its probes', { 'db-1': -1, 'db-2': 0 }],
    ['is silent', { 'db-1': 60_000, 'db-2': 0 }],
  ])('moves the VIP when the primary %s and another host passes', async (_, roles) => {
    await setRoles(roles)
    // The next holder begins once the fence has closed, so the client may get its reset just after the move.
    const outcome = async () => ({ holders: await site.holders(vip), isBroken: lines().includes('broken') })
    await expect.poll(outcome, { timeout: 4500 }).toEqual({ holders: ['db-2'], isBroken: true })
  })

  it('counts the voters in the verdict, the metrics and drain', async () => {
    const { lab } = site
    const drain = async () => (await lab.carillon('db-2', 'drain', 'db-2', '--dry-run')).code
    expect(await drain()).toBe(0)
    await lab.run(
      'db-3',
      'nft',
      'table inet closed { chain in { type filter hook input priority 0; th dport 7947 drop; }; }',
    )
    await expect
      .poll(() => status('db-2'), poll)
      .toMatch(/is degraded: 2 of 3 voters .* missing voters: db-3/)
    expect([await drain(), await lab.metric('db-1', 'carillon_quorum_voters', 'state="missing"')]).toEqual([
      1, 1,
    ])
    await lab.run('db-3', 'nft', 'delete table inet closed')
    await expectSurvival()
  })

  it('restores the fence behind a firewall that drops the renewals', async () => {
    const { lab } = site
    const firewall =
      'table inet fw { chain out { type filter hook output priority 0; oif lo udp dport < 1000 drop; }; }'
    await lab.run('db-1', 'nft', `flush ruleset; ${firewall}`)
    await expect
      .poll(() => lab.run('db-1', 'nft', 'list', 'tables'), { timeout: 3000 })
      .toContain('carillon-lease')
    await expectSurvival()
  })
})
