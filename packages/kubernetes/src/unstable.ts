/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { isKubeObject } from './client/object.ts'
export { DhcpAddresses } from './controller/dhcp-addresses.ts'
export { aboutService } from './events/event-draft.ts'
export { ServiceLeases } from './leases/service-leases.ts'
