// token-store.mjs PORT: a store that enforces fencing tokens. POST /TASK?token=N&process=NAME writes, and is
// rejected if the token is lower than the highest seen. GET / returns the milliseconds since the last write
// of each task, and any violations: two processes that led a task with the same token.
import { createServer } from 'node:http'

const rows = new Map()
const leaders = new Map()
/** @type {string[]} */
const faults = []
createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://store')
  if (request.method === 'GET') {
    const idle = Object.fromEntries([...rows].map(([task, { at }]) => [task, performance.now() - at]))
    return response.end(JSON.stringify({ idle, faults }))
  }
  const task = pathname.slice(1)
  const token = Number(searchParams.get('token'))
  const by = searchParams.get('process')
  const largest = rows.get(task)?.token ?? 0
  if (token < largest) return response.writeHead(409).end(String(largest))
  const leader = leaders.get(`${task} ${token}`) ?? by
  if (leader !== by) faults.push(`${task} was led by ${leader} and ${by} with the token ${token}`)
  leaders.set(`${task} ${token}`, leader)
  rows.set(task, { token, at: performance.now() })
  return response.end()
}).listen(Number(process.argv[2]), () => process.stdout.write('ready\n'))
