// A stand-in for Patroni and PostgreSQL, and its client.
//
// serve NAME FILE: port 8008 answers 200 if FILE, a JSON object, has NAME, after that many milliseconds, and otherwise 503. Port 5432
// acknowledges each write with NAME. With a negative number, port 8008 resets the connection.
// write ADDRESS: opens one session, prints each acknowledgement, and prints `broken` when the session ends.
// wait ADDRESS COUNT: opens sessions that never send, and prints how many are open after each change.
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'

const [command, name = '', file = ''] = process.argv.slice(2)

if (command === 'serve') {
  createHttpServer((_, response) => {
    const delayMs = JSON.parse(readFileSync(file, 'utf8'))[name]
    if (delayMs < 0) response.destroy()
    else setTimeout(() => response.writeHead(delayMs === undefined ? 503 : 200).end(), delayMs)
  }).listen(8008)
  createServer(socket => socket.on('data', () => socket.write(`${name}\n`)).on('error', () => {})).listen(
    5432,
  )
} else if (command === 'wait') {
  let open = 0
  for (let i = 0; i < Number(file); i++)
    connect(5432, name, () => process.stdout.write(`${++open}\n`))
      .on('error', () => {})
      .on('close', () => process.stdout.write(`${--open}\n`))
} else {
  const socket = connect(5432, name, () => socket.write('w'))
  socket.on('data', data => {
    process.stdout.write(data)
    setTimeout(() => socket.write('w'), 20)
  })
  socket.on('error', () => {}).on('close', () => process.stdout.write('broken\n'))
}
