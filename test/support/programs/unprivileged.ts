// Prints the error of each privileged operation, for runs without any capability.
import { runNft } from '@carillon/host/unstable'
import type { CarillonError } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import { changeLoopback } from '@carillon/sockets/unstable'

const network = systemNetwork()
const low = { address: '127.0.0.1', port: 179 }

const operations: Readonly<Record<string, () => Promise<unknown>>> = {
  frames: () => network.frames(1, 0x0806),
  udp: () => network.datagrams(low),
  listen: () => network.listen(low),
  connect: () => network.connect({ ...low, port: 5000 }, { from: low }),
  routes: () => network.routeTable(100),
  addresses: async () => Promise.reject((await changeLoopback([{ add: true, address: '192.0.2.1' }]))[0]),
  nftables: () => runNft('add table inet test'),
}

const named: Record<string, unknown> = {}
for (const [name, operation] of Object.entries(operations))
  await operation().catch(({ code, message }: CarillonError) => {
    named[name] = /(CAP_\w+) is missing/.exec(message)?.[1] ?? code
  })
process.stdout.write(JSON.stringify(named))
