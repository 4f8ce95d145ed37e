/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { insecureVariable, isInsecure, requireKey } from './keys/key-requirement.ts'
export { answerPings, type MemberProbe, probeMember } from './transport/probe-member.ts'
