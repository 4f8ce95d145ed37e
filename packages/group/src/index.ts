/**
 * Group membership, sharding and leader election for replicated processes, without a coordination server.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export type { GroupParts } from './deprecated.ts'
export type { HandOverOptions, LeadOptions, LeasesOptions } from './election-options.ts'
export { Group, type GroupEvents } from './group.ts'
export type { GroupSchema } from './group-schema.ts'
export { join } from './join.ts'
export type { JoinOptions } from './join-options.ts'
export type { MemberData } from './member-data.ts'
export type { GroupMember } from './member-watch.ts'
export type { QuorumStatus } from './quorum/quorum.ts'
export type { AnswerHandler } from './request-handlers.ts'
export type { AskOptions, GroupResponses } from './requests.ts'
export type { LeaderTask, LeaderTerm, Task, Term, TermEnd } from './task.ts'
export { TokenRefused } from './token-refused.ts'
export type { ContextPropagation } from './tracing.ts'
