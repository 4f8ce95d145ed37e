// A long-running HTTP client inside a lab host. Each input line is a path on the local speaker or a full URL,
// and each output line is the response as JSON. Starting a process for every request would take most of a
// lab's time.
import { get } from 'node:http'
import { createInterface } from 'node:readline'

/** @param {string} path */
const fetchText = path =>
  new Promise(resolve => {
    const url = new URL(path, 'http://127.0.0.1:7472')
    const request = get(url, { agent: false, timeout: 5000 }, response => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', chunk => {
        text += chunk
      })
      response.on('end', () => resolve({ code: response.statusCode, text }))
    })
    request.on('timeout', () => request.destroy())
    request.on('error', () => resolve({ code: 0, text: '' }))
  })

for await (const path of createInterface({ input: process.stdin }))
  process.stdout.write(`${JSON.stringify(await fetchText(path))}\n`)
