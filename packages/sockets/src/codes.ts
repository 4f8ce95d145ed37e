/**
 * Error codes of this package, with their descriptions. A failed system call has the errno name as its code
 * and as `details.errno`. Only actionable errnos are listed; any other errno can occur too.
 */
export const codes = {
  SOCKETS_UNAVAILABLE:
    'this needs the native addon, which is missing: this is not Node on Linux, or it was not built',
  FILTER_TOO_LARGE: 'the packet filter is larger than net.core.optmem_max allows',
  EACCES: 'a capability is missing, or the kernel denies access; the message has the cause',
  EPERM: 'a capability is missing; the message names it',
  EADDRINUSE: 'another socket has this address and port',
  EEXIST: 'the host already has this address, route or interface',
  EADDRNOTAVAIL: 'the host does not have this address',
  ENODEV: 'the interface does not exist',
  EINVAL: 'the kernel does not accept a value',
  ENOPROTOOPT: 'the kernel lacks a socket option',
  EMFILE: 'the process has too many open files',
  ENOBUFS: 'the kernel has no memory left for this socket',
  ECONNREFUSED: 'no program listens there',
  ECONNRESET: 'the other side reset the connection',
  EHOSTUNREACH: 'the host does not answer',
  ENETUNREACH: 'there is no route to this address',
  ETIMEDOUT: 'no answer in time; with TCP-MD5, the keys may differ',
} as const
