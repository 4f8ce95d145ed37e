// echo-client.mjs ADDRESS PORT tcp|udp SIZE: sends random bytes to echo-server.mjs. Prints the server's name, the client
// address that the server saw and whether the bytes came back intact, or else an error.
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { request } from 'node:http'
import { buffer } from 'node:stream/consumers'

const [host, port, protocol, size] = process.argv.slice(2)
const sent = randomBytes(Number(size))

async function overTcp() {
  const upload = request({ host, port, method: 'POST', signal: AbortSignal.timeout(15_000) }).end(sent)
  const [response] = await once(upload, 'response')
  upload.on('error', () => {})
  return buffer(response)
}

/** Repeats the datagram, because path MTU discovery costs one datagram for each smaller link in each direction. */
async function overUdp() {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  const send = () => socket.send(sent, Number(port), host)
  send()
  setInterval(send, 500)
  const [reply] = await once(socket, 'message', { signal: AbortSignal.timeout(3000) })
  return reply
}

/** @param {Buffer} reply */
function outcomeOf(reply) {
  const end = reply.indexOf('\n')
  const [server, client] = reply.toString('utf8', 0, end).split(' ')
  return { server, client, isIntact: reply.subarray(end + 1).equals(sent) }
}

const outcome = await (protocol === 'udp' ? overUdp() : overTcp()).then(outcomeOf, error => ({
  error: String(error),
}))
process.stdout.write(JSON.stringify(outcome), () => process.exit())
