// A forwarding probe is a TCP SYN that this node sends into its own tunnel. The rules translate it as they do a client's, and copy it
// to lo before and after all other forward chains. They then drop it, so it never reaches a Pod or the network.
import { type BpfInstruction, type Family, familyOf, Writer } from '@carillon/runtime'
import { tunnelMacOf } from '@carillon/sockets/unstable'
import { encodeFrame, payloadOffset, probeFilter } from '../return-path/probe-frame.ts'
import type { Chain, FamilySyntax } from '../rules/syntax.ts'
import { tunnels } from '../tunnels.ts'

/** The source of a probe, and a destination that is no Pod: the dummy address, and the documentation and discard prefixes. */
export const probeAddresses: Readonly<Record<Family, Readonly<Record<'from' | 'elsewhere', string>>>> = {
  4: { from: '192.0.0.8', elsewhere: '198.51.100.254' },
  6: { from: '100::1', elsewhere: '100::2' },
}

/** In the acknowledgement number, which a SYN does not use. */
const magic = 0xca_d5_12_02
const [TCP, SYN, hasVni] = [6, 0x02, 0x08_00_00_00]
/** The window of a probe that has passed. */
const passed = 1

/** The VXLAN datagram of a probe. The source port names the port to which it is translated. */
export function encodeForwardProbe(
  node: string,
  { address, port }: { readonly address: string; readonly port: number },
): Uint8Array {
  const segment = new Writer()
    .u16(port)
    .u16(1)
    .u32(0)
    .u32(magic)
    .u8(5 << 4)
    .u8(SYN)
    .u16(0)
    .u32(0)
    .finish()
  const { from } = probeAddresses[familyOf(address)]
  const ends = { from, to: address, fromMac: tunnelMacOf(probeAddresses[4].from), toMac: tunnelMacOf(node) }
  const frame = encodeFrame(ends, TCP, segment, 16)
  return new Writer()
    .u32(hasVni)
    .u32(tunnels.chosen.id << 8)
    .bytes(frame)
    .finish()
}

/** Whether a copy on lo is from after the forward chains. */
export const hasPassed = (frame: Uint8Array, family: Family): boolean =>
  frame[payloadOffset(family) + 15] === passed

export const forwardProbeFilter = (family: Family): readonly BpfInstruction[] => probeFilter(family, magic)

export function forwardProbeChains({ family, ip }: FamilySyntax): readonly Chain[] {
  const isProbe = `${ip} saddr ${probeAddresses[family].from} tcp ackseq ${magic}`
  const copy = `dup to ${family === 4 ? '127.0.0.1' : '::1'} device "lo"`
  return Object.entries({
    'probe-copies': ['filter hook prerouting priority -449', 'iifname "lo" drop'],
    'probe-dnat': ['nat hook prerouting priority -111', `dnat to ${ip} daddr : tcp sport`],
    'probe-entering': ['filter hook forward priority -1000', copy],
    'probe-leaving': ['filter hook forward priority 1000', `tcp window set ${passed} ${copy} drop`],
  } as const).map(([name, [hook, action]]) => ({ table: ip, name, hook, rules: [`${isProbe} ${action}`] }))
}
