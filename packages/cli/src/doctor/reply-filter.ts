import type { SpeakerStatus } from '@carillon/core'
import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('firewall')

type Status = Pick<SpeakerStatus, 'node'> & { readonly replyFilterFailure?: string }

/** Warns if the speaker cannot drop the kernel's replies for its VIPs with `onInterface`. */
export function checkReplyFilter(status: Status | undefined): readonly Finding[] {
  const failure = status?.replyFilterFailure
  if (failure === undefined) return []
  return [
    finding(
      'onInterface',
      'warning',
      `the kernel answers ARP and NDP for these VIPs too, so a failover after a hang or a crash takes up to 8 s: ${failure}`,
      'use a kernel with nftables for ARP and IPv6, and check for programs that keep nftables busy',
    ),
  ]
}
