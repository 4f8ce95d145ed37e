/** The most IPv6 VIPs that a host accepts locally. Each is an address of `lo`, and each renewal walks the kernel's list of them. */
export const maxLocalIpv6Vips = 3000

/** Why an entry past `maxLocalIpv6Vips` is refused. */
export const ipv6LimitMessage = `a host accepts at most ${maxLocalIpv6Vips} IPv6 VIPs locally: split the VIPs among several groups of hosts`
