/** The addresses, AS numbers and gossip key of an `AnycastLab`. */
export const site = {
  vip: '192.0.2.80',
  /** The router's address in the hosts' subnet. */
  gateway: '10.82.0.1',
  /** The address of a router that has sessions with the hosts, but no clients. */
  secondRouter: '10.82.0.2',
  hostAs: 65_010,
  routerAs: 65_020,
  gossipKey: 'Y2FyaWxsb24tYW55Y2FzdC1sYWItZ29zc2lwLWtleSE=',
} as const

/** The hosts that can announce the VIP. */
export const hosts = ['a', 'b', 'c'] as const

export type Host = (typeof hosts)[number]

export const addressOf = (host: Host): string => `10.82.0.${11 + hosts.indexOf(host)}`
