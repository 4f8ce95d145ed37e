/**
 * VRRP failover for VIPs, interoperable with keepalived and routers.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export type { VrrpOptions } from './options.ts'
export { linkLocalAddress, virtualMacAddress, virtualRouterId } from './virtual-router-id.ts'
export { vrrp } from './vrrp.ts'
