/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { defaultBfdSettings } from './bfd/options.ts'
export { type PeerProbe, probePeer } from './probe-peer.ts'
