/**
 * The layer 2 election: which node owns a virtual IP. Needs no Node.js module, so it also runs in a browser.
 *
 * @packageDocumentation
 */
export { type Candidate, elect, failoverOrder, type RankedCandidate, type Winner } from './election.ts'
