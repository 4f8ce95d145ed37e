// `connections.mjs URL...` opens a connection every 20 ms, round-robin over the URLs, with a timeout of one
// second. When stdin closes, it prints each connection in order: start time, URL index, and the error if it
// failed.
import { get } from 'node:http'

const everyMs = 20
const timeoutMs = 1000
const urls = process.argv.slice(2)
/** @type {{ at: number, url: number, ended?: boolean, failure?: string }[]} */
const opened = []
let open = 0
let ending = false

const finish = () => {
  if (ending && open === 0) process.stdout.write(`${JSON.stringify(opened)}\n`, () => process.exit())
}

const connect = () => {
  const url = opened.length % urls.length
  /** @type {(typeof opened)[number]} */
  const connection = { at: Date.now(), url }
  opened.push(connection)
  open++
  const request = get(urls[url], { agent: false }, response => {
    response.resume()
    const { statusCode = 0 } = response
    response.on('end', () => end(statusCode < 400 ? undefined : new Error(`HTTP ${statusCode}`)))
    response.on('error', end)
  })
  const timer = setTimeout(() => request.destroy(new Error('no answer within a second')), timeoutMs)
  /** @param {Error} [error] */
  const end = error => {
    if (connection.ended) return
    connection.ended = true
    clearTimeout(timer)
    if (error) connection.failure = error.message
    open--
    finish()
  }
  request.on('error', end)
}

const timer = setInterval(connect, everyMs)
process.stdin.resume().on('end', () => {
  clearInterval(timer)
  ending = true
  finish()
})
