import { request } from 'node:http'
import { handleSignals } from '../shutdown/signals.ts'

// Runs as a process in a lab host: `web-client.js ADDRESS PORT EVERY_MS` sends requests, each on a new
// connection, and prints a JSON line for every response with its times in milliseconds and the node.
const [host = '', port = '80', every = '10'] = process.argv.slice(2)
handleSignals()

setInterval(() => {
  const requestedAt = performance.now()
  const outgoing = request({ host, port: Number(port), agent: false, timeout: 300 }, response => {
    let text = ''
    response.setEncoding('utf8')
    response.on('data', (chunk: string) => {
      text += chunk
    })
    response.on('end', () =>
      process.stdout.write(`${JSON.stringify({ at: performance.now(), requestedAt, node: text.trim() })}\n`),
    )
  })
  outgoing.on('timeout', () => outgoing.destroy())
  // Failed requests print nothing; the gap is what is measured.
  outgoing.on('error', () => {})
  outgoing.end()
}, Number(every))
