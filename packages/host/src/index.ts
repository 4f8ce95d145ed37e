export type { KernelChange } from '@carillon/sockets'
export { codes } from './codes.ts'
export {
  type Ask,
  type Firewall,
  firewallsIn,
  isOpen,
  Keeper,
  type KeeperOptions,
  keepRoutes,
  type Loss,
  MoveHook,
  oftenRemoved,
  openKeeper,
  type Part,
  type PortSight,
  readSocketTable,
  runNft,
  type Socket,
  type SocketEntry,
  socketsIn,
  stateFolder,
  type Tell,
  tellMoves,
  usualGossipPort,
} from './deprecated.ts'
export type { Check, Timing } from './health/check.ts'
export { isDrained, setDrained } from './health/drain-mark.ts'
export { HostHealth, type HostHealthOptions, type Ports } from './health/host-health.ts'
export { NodePortWatch } from './health/node-port-watch.ts'
export { type ListenerSource, PortWatch } from './health/port-watch.ts'
export type { HealthProbe } from './health/probe.ts'
export type { Move, MoveNotifier } from './hooks/move-hook.ts'
export { parseHook } from './hooks/notifiers.ts'
export { notifyMoves } from './hooks/vip-hooks.ts'
export { type Drift, KernelReconciler, type KernelReconcilerOptions } from './reconciler/kernel-reconciler.ts'
export type { ManagedResource } from './reconciler/managed-resource.ts'
export { openKernelReconciler } from './reconciler/open-kernel-reconciler.ts'
export { reconcileRoutes } from './reconciler/reconcile-routes.ts'
export type { KernelRefusal } from './refusals/kernel-refusal.ts'
