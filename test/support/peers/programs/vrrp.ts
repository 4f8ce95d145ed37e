// Runs VRRP for one address until SIGTERM. The argument is a `VrrpArguments` in JSON. Prints each state
// change of the address as a JSON line.
import { arp, ndp } from '@carillon/arp'
import { announcerContext } from '@carillon/core'
import { familyOf } from '@carillon/runtime'
import { systemNetwork } from '@carillon/sockets'
import { type VrrpOptions, vrrp } from '@carillon/vrrp'

export interface VrrpArguments {
  readonly address: string
  readonly options: VrrpOptions
}

const { address, options } = JSON.parse(process.argv[2] ?? '{}') as VrrpArguments
const responder = familyOf(address) === 4 ? arp() : ndp()
const announcer = vrrp(responder, options)(announcerContext({ node: 'ours', network: systemNetwork() }))
announcer.events.on('announcement:changed', ({ state, error }) =>
  process.stdout.write(`${JSON.stringify({ state, why: error?.message })}\n`),
)
await announcer.start()
announcer.announce([{ address, services: ['default/web'], options: { interfaces: 'all' } }])
process.once('SIGTERM', () => void announcer[Symbol.asyncDispose]())
