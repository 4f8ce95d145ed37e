import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { Lab } from '../../support/lab/lab.ts'
import { describeLab } from '../../support/lab/needs.ts'

const program = fileURLToPath(new URL('../../support/programs/timeouts.mjs', import.meta.url))

const ports = { dropping: 7001, stalling: 7002 }

const apiTimeout = expect.stringContaining('did not respond within 0.5 s')
const ipamTimeout = expect.stringContaining('no response within 10 s')
const checkTimeout = expect.stringContaining('does not answer within 500 ms')

const failures = {
  list: apiTimeout,
  'list through an HTTP proxy': apiTimeout,
  'list through an HTTPS proxy': apiTimeout,
  'list through a SOCKS5 proxy': apiTimeout,
  patch: apiTimeout,
  watch: apiTimeout,
  'probe of Pod failover': 'answers: false',
  'HTTP IPAM': ipamTimeout,
  NetBox: ipamTimeout,
  phpIPAM: ipamTimeout,
  'HTTP check': checkTimeout,
  'HTTPS check': checkTimeout,
  'gRPC check': checkTimeout,
}

describeLab('each client times out, and leaves nothing that keeps its process alive', ['nft'], () => {
  let lab: Lab

  beforeAll(async () => {
    lab = new Lab('timeouts')
    await lab.net.host('host')
    await lab.dropInbound('host', `tcp dport ${ports.dropping}`)
    const server = `require('node:net').createServer({ allowHalfOpen: true }, socket => socket.on('error', () => {}))
      .listen(${ports.stalling}, '127.0.0.1', () => console.log('listening'))`
    lab.launch('host', [execPath, '-e', server], { name: 'server' })
    await eventually('the server to listen', () => lab.log('server').includes('listening') || undefined)
  })
  afterAll(() => lab?.[Symbol.asyncDispose]())

  async function resultsAt(port: number): Promise<unknown> {
    return JSON.parse(await lab.run('host', execPath, program, String(port), lab.folder))
  }

  it('if the port drops packets', async () => {
    expect(await resultsAt(ports.dropping)).toEqual({ ...failures, 'TCP check': checkTimeout })
  })

  it('if the server accepts the connection and never responds', async () => {
    // The TCP check passes, so it reports no failure.
    expect(await resultsAt(ports.stalling)).toEqual(failures)
  })
})
