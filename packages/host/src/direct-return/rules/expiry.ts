// The DSR rules take new connections only while the set `renewed` has its element. Frames on lo renew and remove that element. They
// need neither a process nor CAP_NET_ADMIN, which a speaker without DSR lacks.
import { type Network, Writer } from '@carillon/runtime'
import { directDevice } from '../tunnels.ts'
import type { Chain } from './syntax.ts'

/** Long enough for an image pull, and the default restart time of BGP's graceful restart. */
const lifetimeSeconds = 120

export const loopbackIndex = 1

/** IEEE 802's EtherType for local experiments. */
const etherType = 0x88b5
const commands = { renew: 0xca_d5_12_03, expire: 0xca_d5_12_04 } as const

/** An expression that is always 0: nft accepts no constant as the key of a lookup. */
const key = 'meta mark & 0'

export const renewedSet = [
  'netdev',
  'set',
  'renewed',
  `type mark; flags dynamic, timeout; size 64; timeout ${lifetimeSeconds}s;` as string,
] as const

export const isExpired: string = `${key} != @renewed`

export const expiryChain: Chain = {
  table: 'netdev',
  name: 'expiry',
  hook: 'filter hook ingress device "lo" priority 0',
  rules: [
    `meta protocol != ${etherType} accept`,
    `@nh,0,32 ${commands.renew} update @renewed { ${key} }`,
    `@nh,0,32 ${commands.expire} delete @renewed { ${key} }`,
  ],
}

export const expiryFrame = (command: keyof typeof commands): Uint8Array =>
  new Writer().bytes(new Uint8Array(12)).u16(etherType).u32(commands[command]).finish()

/** Makes the DSR rules of an earlier speaker expire now. Resolves to whether this host has a DSR tunnel. */
export async function expireDirectRules(network: Network): Promise<boolean> {
  await using links = await network.links()
  if (!links.current().some(({ name }) => name === directDevice)) return false
  await using socket = await network.frames(loopbackIndex, etherType)
  socket.send(expiryFrame('expire'))
  return true
}
