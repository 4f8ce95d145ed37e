// The system network with fault injection: a datagram to 127.0.0.9:9 terminates the thread. While the file
// named by `CARILLON_BROKEN` exists, this module fails to load.
import { existsSync } from 'node:fs'
import type { Network } from '@carillon/core'
import { systemNetwork } from '@carillon/sockets'

const { CARILLON_BROKEN: broken = '' } = process.env
if (existsSync(broken)) throw new Error('the network is broken')

export const network: Network = systemNetwork()
const killSwitch = await network.datagrams({ address: '127.0.0.9', port: 9 })
killSwitch.receive(() => process.exit(7))
