/** Deprecated exports of the package. They keep working for programs that import them. */

export {
  /** @deprecated Use `DeliveryBackend`. */
  type DeliveryBackend as Acceptor,
  /** @deprecated Internal to Carillon; has no public replacement. */
  usualGossipPort,
} from './accept/delivery-backend.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  type Firewall,
  /** @deprecated Internal to Carillon; has no public replacement. */
  firewallsIn,
  /** @deprecated Internal to Carillon; has no public replacement. */
  isOpen,
} from './accept/forward/firewall.ts'
export {
  /** @deprecated Use `LocalDelivery`. */
  LocalDelivery as Acceptance,
} from './accept/local-delivery.ts'
export {
  /** @deprecated Use `LocalDeliveryOptions`. */
  type LocalDeliveryOptions as AcceptanceOptions,
  /** @deprecated Use `openLocalDelivery`. */
  openLocalDelivery as openAcceptance,
} from './accept/open-local-delivery.ts'
export {
  /** @deprecated Use `removeStaleState`. */
  removeStaleState as removeLeftBehind,
} from './accept/stale-state.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  type Socket,
  /** @deprecated Internal to Carillon; has no public replacement. */
  socketsIn,
} from './health/listeners.ts'
export type {
  /** @deprecated Use `ListenerSource`. */
  ListenerSource as PortSight,
} from './health/port-watch.ts'
export type {
  /** @deprecated Use `HealthProbe`. */
  HealthProbe as Ask,
} from './health/probe.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  MoveHook,
  /** @deprecated Use `MoveNotifier`. */
  type MoveNotifier as Tell,
} from './hooks/move-hook.ts'
export {
  /** @deprecated Use `notifyMoves`. */
  notifyMoves as tellMoves,
} from './hooks/vip-hooks.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  runNft,
} from './nft/run-nft.ts'
export {
  /** @deprecated Use `Drift`. */
  type Drift as Loss,
  /** @deprecated Use `KernelReconciler`. */
  KernelReconciler as Keeper,
  /** @deprecated Use `KernelReconcilerOptions`. */
  type KernelReconcilerOptions as KeeperOptions,
  /** @deprecated Internal to Carillon; has no public replacement. */
  oftenRemoved,
} from './reconciler/kernel-reconciler.ts'
export type {
  /** @deprecated Use `ManagedResource`. */
  ManagedResource as Part,
} from './reconciler/managed-resource.ts'
export {
  /** @deprecated Use `openKernelReconciler`. */
  openKernelReconciler as openKeeper,
} from './reconciler/open-kernel-reconciler.ts'
export {
  /** @deprecated Use `reconcileRoutes`. */
  reconcileRoutes as keepRoutes,
} from './reconciler/reconcile-routes.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  readSocketTable,
  /** @deprecated Internal to Carillon; has no public replacement. */
  type SocketEntry,
} from './socket-table.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  stateFolder,
} from './state-folder.ts'
