#!/usr/bin/env node
// A kubectl wrapper that emulates `port-forward`, which the test API server does not support. It forwards to
// POD_ADDRESS whichever Pod is named, and appends its PID to the file FORWARDERS. SIGUSR2 breaks the open
// connections without stopping the process.
import { spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import process, { argv, env, exit, pid, stderr, stdout } from 'node:process'

const { POD_ADDRESS = '', FORWARDERS = '', REAL_KUBECTL = '' } = env
const args = argv.slice(2)
if (args.includes('port-forward')) {
  const wanted = args.at(-1)
  if (wanted !== ':7472') {
    stderr.write(`forwarding ${wanted} was not expected\n`)
    exit(1)
  }
  const [host, port] = POD_ADDRESS.split(':')
  const sockets = new Set()
  const server = createServer(socket => {
    const pod = connect(Number(port), host)
    sockets.add(socket)
    socket.pipe(pod).pipe(socket)
    for (const one of [socket, pod]) one.on('error', () => {})
  })
  process.on('SIGUSR2', () => {
    for (const socket of sockets) socket.destroy()
  })
  server.listen(0, '127.0.0.1', () => {
    appendFileSync(FORWARDERS, `${pid}\n`)
    const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
    stdout.write(`Forwarding from 127.0.0.1:${port} -> 7472\n`)
  })
} else {
  const child = spawn(REAL_KUBECTL, args, { stdio: 'inherit' })
  child.on('exit', code => exit(code ?? 1))
}
