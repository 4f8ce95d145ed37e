import type { Socket } from 'node:net'
import { linux } from '../linux.ts'
import type { Native } from '../native.ts'
import { descriptorOf } from './descriptor.ts'

/** The offset of `tcpi_retransmits` in `struct tcp_info`. */
const retransmitsOffset = 2

/** See `Stream.retransmissions`. */
export function retransmissionsOf(native: Native, socket: Socket): number {
  const info = new Uint8Array(8)
  const duplicate = new native.Socket()
  // For a closed socket both calls fail, and leave the count at 0.
  duplicate.adopt(descriptorOf(socket))
  duplicate.getBytes(linux.IPPROTO_TCP, linux.TCP_INFO, info)
  duplicate.close()
  return info[retransmitsOffset] ?? 0
}
