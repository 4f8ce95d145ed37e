// `backend-client.mjs FILE` keeps connecting to the VIP of each backend in a file like that of backends.mjs. It prints a line for
// each request: "ok", or the failure. On SIGTERM, it finishes its requests and exits.
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'

const intervalMs = 5
const timeoutMs = 3000
const backends = JSON.parse(readFileSync(process.argv[2], 'utf8'))

/** @param {{ address: string, port: number, node: string }} backend */
async function request({ address, port, node }) {
  const socket = connect({ host: address, port, timeout: timeoutMs })
  socket.on('timeout', () => socket.destroy(new Error('timed out')))
  const response = await text(socket).catch(error => error.message)
  process.stdout.write(response === node ? 'ok\n' : `${address}: ${response}\n`)
}

let sent = 0
const timer = setInterval(() => void request(backends[sent++ % backends.length]), intervalMs)
process.on('SIGTERM', () => clearInterval(timer))
