import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('kernel')

/** Result of an attempt to open a socket: undefined for success, else the error code. */
export type AttemptResult = string | undefined

/** Features of the kernel. */
export interface KernelFacts {
  /** A packet socket with a filter in the kernel. */
  readonly frames: AttemptResult
  /** TCP-MD5 on a listening socket. */
  readonly md5: AttemptResult
  /** SO_BINDTODEVICE */
  readonly device: AttemptResult
  /** Packets with a low TTL dropped by the kernel. */
  readonly minimumTtl: AttemptResult
  /** Whether IPv6 is on; undefined: the kernel has none. */
  readonly ipv6: boolean | undefined
  /** Whether it has VRFs. */
  readonly vrf: boolean
}

/** Whether the kernel has the features that announcers need. */
export function checkKernel(facts: KernelFacts): readonly Finding[] {
  const { frames, md5, device, minimumTtl, ipv6, vrf } = facts
  return [
    frames === undefined
      ? finding('packet sockets', 'ok', 'open, with a BPF filter')
      : finding(
          'packet sockets',
          'error',
          `cannot be opened (${frames}): nothing can be announced by ARP or NDP`,
          frames === 'EPERM'
            ? 'grant the process CAP_NET_RAW'
            : 'the kernel needs CONFIG_PACKET; if the native addon is missing, reinstall Carillon',
        ),
    checkAttempt(
      'TCP-MD5',
      md5,
      'BGPPeers with a password cannot be reached',
      'use a kernel with CONFIG_TCP_MD5SIG',
    ),
    checkAttempt(
      'SO_BINDTODEVICE',
      device,
      'BGPPeers with an interface or a VRF cannot be reached',
      device === 'EPERM' ? 'grant the process CAP_NET_RAW, or use Linux 5.7 or newer' : 'use a newer kernel',
    ),
    checkAttempt(
      'minimum TTL',
      minimumTtl,
      'BFD cannot reject packets from beyond the local link',
      'use a newer kernel',
    ),
    ipv6 === undefined
      ? finding(
          'IPv6',
          'warning',
          'not supported by the kernel: IPv6 addresses cannot be announced',
          'boot without ipv6.disable=1',
        )
      : ipv6
        ? finding('IPv6', 'ok', 'on')
        : finding(
            'IPv6',
            'warning',
            'disabled: IPv6 addresses cannot be announced',
            'sysctl net.ipv6.conf.all.disable_ipv6=0, if you have IPv6 addresses',
          ),
    vrf
      ? finding('VRF', 'ok', 'available')
      : finding('VRF', 'skipped', 'not available; only needed for BGPPeers with spec.vrf (CONFIG_NET_VRF)'),
  ]
}

const checkAttempt = (subject: string, result: AttemptResult, otherwise: string, advice: string): Finding =>
  result === undefined
    ? finding(subject, 'ok', 'works')
    : finding(subject, 'warning', `does not work (${result}): ${otherwise}`, advice)
