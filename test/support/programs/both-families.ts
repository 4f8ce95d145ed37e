// Prints the source addresses of an IPv4 and an IPv6 datagram received on `::`, without the native addon.
import { createSocket } from 'node:dgram'
import { openPortableDatagrams } from '../../../packages/sockets/src/portable/datagrams.ts'

await using socket = await openPortableDatagrams({ address: '::', port: 0 })
const sources: string[] = []
const all = new Promise<void>(resolve => {
  socket.receive(({ address }) => {
    if (sources.push(address) === 2) resolve()
  })
})
const senders = [createSocket('udp4'), createSocket('udp6')] as const
senders[0].send('x', socket.local.port, '127.0.0.1')
senders[1].send('x', socket.local.port, '::1')
await all
process.stdout.write(sources.sort().join(' '))
for (const sender of senders) sender.close()
