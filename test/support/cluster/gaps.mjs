// `gaps.mjs URL...` requests each URL every 25 ms, each time on a new connection. It prints `ready` once every URL has
// responded. When stdin closes, it prints the longest time in milliseconds for which one URL gave no response.
import { get } from 'node:http'

const urls = process.argv.slice(2)
/**
 * The time of each URL's latest response.
 *
 * @type {Map<string, number>}
 */
const latest = new Map()
let longest = 0

/** @param {string} url */
function record(url) {
  const [before, now] = [latest.get(url), performance.now()]
  latest.set(url, now)
  if (before !== undefined) longest = Math.max(longest, now - before)
  else if (latest.size === urls.length) process.stdout.write('ready\n')
}

setInterval(() => {
  for (const url of urls) {
    const request = get(url, { agent: false, timeout: 900 }, response => {
      response.on('error', () => {}).resume()
      record(url)
    })
    request.on('timeout', () => request.destroy()).on('error', () => {})
  }
}, 25)

process.stdin.resume().on('end', () => {
  // A gap that is still open counts too.
  for (const url of urls) record(url)
  process.stdout.write(`${Math.round(longest)}\n`, () => process.exit())
})
