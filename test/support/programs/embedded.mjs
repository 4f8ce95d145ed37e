// Uses the library as a program does. `embedded.mjs hold ADDRESS OPTIONS` calls holdAddress, and `embedded.mjs speak ADDRESS OPTIONS` calls
// createSpeaker. OPTIONS is JSON; `bgp` holds the options of bgp(), and `healthFile` names a file that must exist. It serves its name on
// port 8080, prints `ready` or the error, and closes when its standard input ends. SIGUSR2 blocks its main thread for good.
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { arp, bgp, createSpeaker, holdAddress, ndp } from '@carillon/speaker'

const [mode, address, json] = process.argv.slice(2)
const { bgp: routing, healthFile, communities, ...rest } = JSON.parse(json)
const options = { ...rest, announcers: routing ? [bgp(routing)] : [arp(), ndp()], healthCheckIntervalMs: 200 }
const perAddress = { healthCheck: healthFile && (() => existsSync(healthFile)), bgp: { communities } }
// A second program on the host leaves the port to the first.
const server = createServer((_, response) => response.end(options.name)).on('error', () => {})
server.listen(8080).unref()

process.on('SIGUSR2', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0))

async function speak() {
  const speaker = await createSpeaker({ profile: 'lan', ...options })
  speaker.setAddresses([{ address, ...perAddress }])
  await speaker.ready
  return speaker
}

try {
  const opened = await (mode === 'hold' ? holdAddress(address, { ...options, ...perAddress }) : speak())
  process.stdout.write('ready\n')
  await once(process.stdin.resume(), 'end')
  await opened.close()
} catch (error) {
  process.stdout.write(`${error}\n`)
}
