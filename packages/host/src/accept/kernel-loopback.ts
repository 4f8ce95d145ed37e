import type { Loopback } from '@carillon/runtime/unstable'
import { changeLoopback, loopbackAddresses } from '@carillon/sockets/unstable'
import { KernelArpSettings } from './arp-settings.ts'

/** The real loopback interface. */
export const kernelLoopback = (): Loopback => ({
  list: loopbackAddresses,
  change: changeLoopback,
  arp: new KernelArpSettings(),
})
