// `readiness.mjs URL EVERY_MS` requests the URL at a fixed interval, each time on a new connection. For each
// error, timeout or 5xx response it prints the request's start time, in milliseconds of the monotonic clock.
import { createSecureContext } from 'node:tls'

const [url, every] = process.argv.slice(2)
/** @type {typeof import('node:https')} */
const { Agent, get } = await import(url.startsWith('https:') ? 'node:https' : 'node:http')
const timeoutMs = 1000
// All connections share one TLS context; otherwise this client would use half of the machine's CPU. The
// default curves would double the cost.
const secureContext = createSecureContext({ ecdhCurve: 'X25519' })
const agent = new Agent({ keepAlive: false, rejectUnauthorized: false, secureContext })

setInterval(() => {
  const began = Number(process.hrtime.bigint()) / 1e6
  const fail = () => process.stdout.write(`${began}\n`)
  const request = get(url, { agent, timeout: timeoutMs }, response => {
    response.resume()
    if ((response.statusCode ?? 0) >= 500) fail()
  })
  request.on('timeout', () => request.destroy(new Error('no answer')))
  request.on('error', fail)
}, Number(every))
