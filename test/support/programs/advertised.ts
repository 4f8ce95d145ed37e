// Prints the address that a gossip member advertises, for several join and bind options.
import { Gossip } from '@carillon/gossip'
import { silentLogger } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'

const key = 'k'.repeat(32)
const resolve = async (): Promise<string[]> => ['192.168.50.2']
const cases: readonly { readonly join?: readonly string[]; readonly bind?: string }[] = [
  {},
  { join: ['192.168.50.2'] },
  { join: ['node-b:7946'] },
  { join: ['fd00:50::2'], bind: '::' },
  { join: ['127.0.0.1:7946'] },
]
const advertised: string[] = []
for (const { join = [], bind = '0.0.0.0' } of cases) {
  const options = { name: 'a', network: systemNetwork(), thread: false, bind: { address: bind, port: 0 } }
  await using member = await Gossip.create({ log: silentLogger, ...options, join, resolve, key })
  advertised.push(member.local.address)
}
process.stdout.write(JSON.stringify(advertised))
