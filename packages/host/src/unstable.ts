/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { acceptInThread } from './accept/accept-thread.ts'
export { usualGossipPort, usualLifetimeSeconds } from './accept/delivery-backend.ts'
export { firewallsIn, isOpen, isUnknown } from './accept/forward/firewall.ts'
export { unreadableMatch } from './accept/forward/iptables-matches.ts'
export { withHostLock } from './accept/host-lock.ts'
export { kernelLoopback } from './accept/loopback/kernel-loopback.ts'
export { LeasedAddresses } from './accept/loopback/leased-addresses.ts'
export { InterfaceVips } from './accept/on-interface/interface-vips.ts'
export { StaleReplyFilter } from './accept/on-interface/stale-reply-filter.ts'
export { type RoutedVip, VipRoutes } from './accept/on-interface/vip-routes.ts'
export {
  type KernelDeliveryOptions,
  openKernelDelivery,
  openSimulatedDelivery,
} from './accept/open-local-delivery.ts'
export { childEnvironment } from './child-environment.ts'
export { DhcpAddresses } from './dhcp/dhcp-addresses.ts'
export { expireDirectRules } from './direct-return/rules/expiry.ts'
export { directDevices } from './direct-return/tunnels.ts'
export { defaultTiming } from './health/check.ts'
export { CheckLoop } from './health/check-loop.ts'
export { addressesIn, isCheckUrl, selfCheckMessage, urlAddressOf } from './health/check-targets.ts'
export { checksOf } from './health/checks-of.ts'
export { isDrained, setDrained } from './health/drain-mark.ts'
export { type CheckedLease, leasedVipCheck } from './health/leased-vip-check.ts'
export { socketsIn } from './health/listeners.ts'
export { NodePortWatch } from './health/node-port-watch.ts'
export { PortWatch } from './health/port-watch.ts'
export { httpProbe } from './health/probe.ts'
export { trackInterface } from './health/tracked-interface.ts'
export { hookOf, parseHook, parseReleaseHook } from './hooks/notifiers.ts'
export { openRoleFile } from './hooks/role-file.ts'
export type { Role, RoleStore } from './hooks/role-log.ts'
export { type Notifiers, VipHooks } from './hooks/vip-hooks.ts'
export { runNft } from './nft/run-nft.ts'
export { openRankFile } from './rank-file.ts'
export { oftenRemoved } from './reconciler/kernel-reconciler.ts'
export { KernelFaults } from './refusals/kernel-faults.ts'
export type { ReportRefusals } from './refusals/kernel-refusal.ts'
export { readSocketTable, type SocketEntry } from './socket-table.ts'
export { openTermFile, type TermStore } from './term-file.ts'
export { reportUnmatchedSelectors } from './unmatched-selectors.ts'
export { selects, splitSelector, type VipSelector } from './vip-selector.ts'
