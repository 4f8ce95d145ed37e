// `requests.mjs URL` sends a request every 20 ms, each on a new connection, until stdin closes. Like a
// browser, it retries once if the connection breaks. It then prints the number of responses, the causes of
// retries, and the causes of failures.
import { get } from 'node:http'

const [url = ''] = process.argv.slice(2)
/** @type {string[]} */
const repeated = []
/** @type {string[]} */
const failures = []
let answered = 0
let open = 0
let ending = false

/**
 * The time and the cause of a failure; undefined once the response has ended.
 *
 * @returns {Promise<string | undefined>}
 */
const attempt = () =>
  new Promise(resolve => {
    /** @param {Error} error */
    const failed = ({ message }) => resolve(`${new Date().toISOString()} ${message}`)
    // The kernel retransmits a lost SYN after 1 s.
    const request = get(url, { agent: false, timeout: 3000 }, response => {
      response.resume()
      response.on('end', () => resolve(undefined))
      response.on('error', failed)
    })
    request.on('timeout', () => request.destroy(new Error('no answer within 3 s')))
    request.on('error', failed)
  })

const finish = () => {
  if (!ending || open > 0) return
  process.stdout.write(`${JSON.stringify({ answered, repeated, failures })}\n`, () => process.exit())
}
const send = async () => {
  open++
  const first = await attempt()
  if (first !== undefined) repeated.push(first)
  const last = first === undefined ? undefined : await attempt()
  if (last === undefined) answered++
  else failures.push(last)
  open--
  finish()
}
const timer = setInterval(send, 20)
process.stdin.resume().on('end', () => {
  clearInterval(timer)
  ending = true
  finish()
})
