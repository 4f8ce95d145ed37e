import { randomBytes } from 'node:crypto'
import { elect } from '@carillon/core'
import { expect, it } from 'vitest'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { eventually } from '../../support/eventually.ts'
import { Lab } from '../../support/lab/lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SteadyClients } from '../../support/lab/steady-clients.ts'

const vip = '10.0.0.100'
const owner = elect(vip, [{ node: 'node-a' }, { node: 'node-b' }]) ?? ''
const standby = owner === 'node-a' ? 'node-b' : 'node-a'
const library = new URL('../../../packages/library/dist/index.js', import.meta.url)

/** Leaves a request incomplete, because `server.close()` itself ends idle connections. */
const incompleteRequest = `exec 3<>/dev/tcp/${vip}/8080; printf 'GET / HTTP/1.1\\r\\n' >&3; echo sent; exec sleep infinity`

/**
 * Prints how its request ends, and has no timeout. It avoids the default agent, whose TCP keepalive probe would
 * get a reset from the next owner, however the server shuts down.
 */
const client = (durationMs: number): string => `require('node:http')
  .get('http://${vip}:8080/${durationMs}', { agent: false }, () => console.log('ended: response'))
  .on('error', error => console.log('ended:', error.code))`

/** The duration of each request in milliseconds, and how the request ends. */
const outcomes = [
  [20, 'response'],
  [150, 'response'],
  [2000, 'ECONNRESET'],
] as const

/** Each request has its whole duration left when the drain ends, which is the worst case. Its timer does not keep the process alive. */
const timedHandler = `{
  console.log('handling', _request.url)
  process.once('drained', () => setTimeout(() => response.end(), Number(_request.url.slice(1))).unref())
}`

describeLab("the guide's shutdown of an HTTP server", ['unshare', 'ss'], () => {
  it('fails no new connection, completes short requests, resets a slow one, and exits although a connection is open', async () => {
    await using lab = new Lab('shutdown')
    const [example = ''] = snippets('docs/library/speaker.md', 'Drain and shut down', 'ts')
    const slowServer = example
      .replace("response.end('hello\\n')", timedHandler)
      .replace('await speaker.drain()', "$&; process.emit('drained')")
    await lab.file('server.mjs', slowServer.replace("'carillon'", `'${library}'`))
    await lab.file('gossip.key', randomBytes(32).toString('base64'))
    await lab.addHost('client', ['10.0.0.1/24'])
    const start = async (name: string, address: string) => {
      await lab.addHost(name, [address])
      await lab.net.ipIn(name, 'route', 'add', 'default', 'via', '10.0.0.1')
      const script = `hostname ${name}; exec ${process.execPath} server.mjs`
      lab.launch(name, ['unshare', '--uts', 'sh', '-ec', script], { cwd: lab.folder })
    }
    const hasVip = async (name: string) => (await lab.net.ipIn(name, 'address', 'show', 'lo')).includes(vip)

    // The elected node starts last, so the VIP's move proves that the nodes have joined.
    await start(standby, '10.0.0.2/24')
    await eventually('the first node to take the VIP', async () => (await hasVip(standby)) || undefined)
    await start(owner, '10.0.0.3/24')
    await eventually('the VIP to move', async () => !(await hasVip(standby)) || undefined)

    lab.launch('client', ['bash', '--norc', '-c', incompleteRequest])
    await eventually('the request to start', () => lab.log('client').includes('sent') || undefined)
    expect(await lab.run(owner, 'ss', '-Htn', 'state', 'established', 'sport', '8080')).toContain(vip)
    for (const [ms] of outcomes) {
      lab.launch('client', [process.execPath, '-e', client(ms)], { name: `request-${ms}` })
      await eventually(
        'the request to arrive',
        () => lab.log(owner).includes(`handling /${ms}\n`) || undefined,
      )
    }
    using clients = await SteadyClients.start(lab.net, { client: vip }, 8080)
    for (const [ms] of outcomes) expect(lab.log(`request-${ms}`)).not.toContain('ended')

    lab.signal(owner, 'SIGTERM')
    // Node.js itself would end the incomplete request after a minute.
    await eventually('the owner to exit', () => !lab.isRunning(owner) || undefined, { withinMs: 15_000 })
    expect(await lab.exited(owner)).toBe(0)
    for (const [ms, expected] of outcomes) {
      const ended = () => /ended: (\w+)/.exec(lab.log(`request-${ms}`))?.[1]
      expect(await eventually(`the request of ${ms} ms to end`, ended, { withinMs: 5000 })).toBe(expected)
    }
    await clients.waitForRetransmissions()
    await clients.expectNoLoss('the shutdown')
    expect(await hasVip(standby)).toBe(true)
  })
})
