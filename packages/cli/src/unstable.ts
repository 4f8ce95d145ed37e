/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { explain } from './commands/explain.ts'
export { status } from './commands/status.ts'
export { Feed } from './dashboard/feed.ts'
export { Timeline } from './dashboard/timeline.ts'
export { joinVoters } from './host/voter.ts'
export { servedBy } from './http/served.ts'
export { type HealthEnvironment, nodeHealth } from './kubernetes/node-health.ts'
export { birdControl } from './lab/bird-control.ts'
export { execute, LabNet, type LabPort, type Outcome } from './lab/lab-net.ts'
export { findRouter } from './lab/router.ts'
export { vty } from './lab/vty.ts'
