import type { Loopback } from '@carillon/runtime/unstable'
import {
  changeLoopback,
  hasConnections,
  KernelFence,
  KernelLocalRoutes,
  kernelAddressRoutes,
  loopbackAddresses,
  resetConnections,
} from '@carillon/sockets/unstable'
import { KernelArpSettings } from './arp-settings.ts'

/** Shared, so that the last speaker of a process restores the interfaces that the first has configured. */
const arp = new KernelArpSettings()

/** The real loopback interface. */
export const kernelLoopback = (): Loopback => ({
  list: loopbackAddresses,
  change: changeLoopback,
  addressRoutes: kernelAddressRoutes,
  arp,
  routes: (mark, isRouted) => new KernelLocalRoutes(mark, isRouted),
  fence: (...parameters) => new KernelFence(...parameters),
  hasConnections,
  resetConnections,
})
