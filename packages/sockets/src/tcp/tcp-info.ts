import type { Socket } from 'node:net'
import type { Stream } from '@carillon/runtime'
import { linux } from '../linux.ts'
import type { Native } from '../native.ts'
import { descriptorOf } from './descriptor.ts'

/** The offsets of `tcpi_retransmits`, `tcpi_unacked` and `tcpi_notsent_bytes` in `struct tcp_info`. */
const retransmitsOffset = 2
const unackedOffset = 24
const notSentOffset = 144

const isZero = (info: Uint8Array, offset: number): boolean =>
  new DataView(info.buffer).getUint32(offset) === 0

/** The methods of a `Stream` that read TCP_INFO. */
export function tcpInfoOf(
  native: Native,
  socket: Socket,
): Required<Pick<Stream, 'retransmissions' | 'isAcknowledged'>> {
  function read(): Uint8Array {
    const info = new Uint8Array(notSentOffset + 4)
    const duplicate = new native.Socket()
    // For a closed socket both calls fail, and leave the counts at 0.
    duplicate.adopt(descriptorOf(socket))
    duplicate.getBytes(linux.IPPROTO_TCP, linux.TCP_INFO, info)
    duplicate.close()
    return info
  }

  return {
    retransmissions: () => read()[retransmitsOffset] ?? 0,
    isAcknowledged() {
      const info = read()
      // Without a route, the kernel sends nothing, so no segment is in flight either.
      return isZero(info, unackedOffset) && isZero(info, notSentOffset)
    },
  }
}
