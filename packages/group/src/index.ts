/**
 * Group membership, sharding and leader election for replicated processes, without a coordination server.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export type { HandOverOptions, LeadOptions, LeasesOptions } from './elections/election-options.ts'
export { TokenRefused } from './elections/token-refused.ts'
export { Group, type GroupEvents } from './group.ts'
export type { GroupSchema } from './group-schema.ts'
export { join } from './join.ts'
export type { JoinOptions } from './join-options.ts'
export type { MemberData } from './members/member-data.ts'
export type { GroupMember } from './members/member-watch.ts'
export type { AnswerHandler } from './messages/request-handlers.ts'
export type { AskOptions, GroupResponses } from './messages/requests.ts'
export type { ContextPropagation } from './messages/tracing.ts'
export type { QuorumStatus } from './quorum/quorum.ts'
export type { LeaderTask, LeaderTerm, Term, TermEnd } from './tasks/task.ts'
