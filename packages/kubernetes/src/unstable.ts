/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { isKubeObject } from './client/object.ts'
export { DhcpAddresses } from './controller/dhcp-addresses.ts'
export { ServiceDhcpLeases } from './dhcp/service-dhcp-leases.ts'
export { aboutService } from './events/event-draft.ts'
export { ForwardingMonitor } from './forwarding/forwarding-monitor.ts'
export { PeerAdvice } from './forwarding/peer-advice.ts'
export { ReportedOwners } from './forwarding/reported-owners.ts'
