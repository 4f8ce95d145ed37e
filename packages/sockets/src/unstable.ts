/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { kernelAddressRoutes } from './address-routes.ts'
export { watchClosedListeners } from './connections/closed-listeners.ts'
export { listeningSockets } from './connections/listening-sockets.ts'
export { hasConnections, resetConnections } from './connections/reset-connections.ts'
export { forgetConnections } from './connections/tracked-connections.ts'
export { KernelFence } from './fence/kernel-fence.ts'
export {
  interfaceVipKernel,
  removeInterfaceVips,
  type StaleFilterKernel,
  staleFilterKernel,
} from './interface-vips.ts'
export { setLinkArp } from './link-arp.ts'
export { KernelLocalRoutes } from './local-routes.ts'
export { changeLoopback, loopbackAddresses, loopbackVipMetric } from './loopback-addresses.ts'
export { hasNative, native } from './native.ts'
export type { ConnectionDetails, TrackedConnection } from './netlink/conntrack.ts'
export { localTable } from './netlink/local-route.ts'
export { primaryInterfaceName } from './primary-interface-name.ts'
export { publishRouteSources } from './route-sources.ts'
export { type DefaultGateway, defaultGateways } from './routing/default-route.ts'
export { wayOut } from './routing/way-out.ts'
export { trimMemory } from './trim-memory.ts'
export { nextHopTo, openTunnel, removeTunnel, tunnelMacOf, tunnelMask } from './tunnel.ts'
export { sendToUnixSocket } from './unix-datagram.ts'
export { setVipRoute, type VipRoute, vipRouteSeconds } from './vip-routes.ts'
