// The BGP speaker under test. Its argument is the peer as JSON. It reads the commands `prepare COUNT`,
// `announce`, `withdraw`, `add` and `remove` from stdin, and confirms `prepare` with a line.
import { argv, stdin, stdout } from 'node:process'
import { createInterface } from 'node:readline'
import { type BgpPeer, BgpSpeaker } from '@carillon/bgp'
import { noMetrics, silentLogger, systemClock } from '@carillon/core'
import { systemNetwork } from '@carillon/sockets'
import { addresses, extraRoute } from './end.ts'

const peer = {
  name: 'peer',
  connectTimeMs: 1000,
  ...(JSON.parse(argv[2] ?? '{}') as Partial<BgpPeer>),
} as BgpPeer
const speaker = new BgpSpeaker({
  clock: systemClock,
  network: systemNetwork(),
  random: Math.random,
  log: silentLogger,
  metrics: noMetrics,
  node: 'bench',
})
speaker.setPeers([peer])
await speaker.start()

const route = (address: string) => ({ prefix: `${address}/32` })
let table: ReturnType<typeof route>[] = []
createInterface(stdin).on('line', line => {
  const [word, count] = line.split(' ')
  if (word === 'prepare') {
    table = addresses(Number(count)).map(route)
    stdout.write('prepared\n')
  } else if (word === 'announce') speaker.setRoutes('peer', table)
  else if (word === 'withdraw') speaker.setRoutes('peer', [])
  else if (word === 'add') speaker.changeRoutes('peer', { announce: [route(extraRoute)] })
  else if (word === 'remove') speaker.changeRoutes('peer', { withdraw: [`${extraRoute}/32`] })
})
stdout.write('ready\n')
