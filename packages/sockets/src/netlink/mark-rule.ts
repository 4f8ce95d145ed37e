import { linux } from '../linux.ts'
import { type AttributeList, flags, request } from './attributes.ts'
import { kinds, type NetlinkMessage, readAttributes, readU32 } from './message.ts'

// linux/fib_rules.h
const FRA_PRIORITY = 6
const FRA_FWMARK = 10
const FRA_TABLE = 15
const FRA_FWMASK = 16
const FR_ACT_TO_TBL = 1

/** An fwmark policy rule. Every rule with Carillon's priority and mask is assumed to be Carillon's. */
export interface MarkRule {
  readonly family: 4 | 6
  readonly priority: number
  readonly mark: number
  readonly mask: number
  readonly table: number
}

const ruleHead = (family: 4 | 6): Uint8Array =>
  Uint8Array.of(
    family === 4 ? linux.AF_INET : linux.AF_INET6,
    ...[0, 0, 0, 0, 0, 0],
    FR_ACT_TO_TBL,
    0,
    0,
    0,
    0,
  )

const ruleAttributes = ({ priority, mark, mask }: Omit<MarkRule, 'table'>): AttributeList => [
  [FRA_PRIORITY, priority],
  [FRA_FWMARK, mark],
  [FRA_FWMASK, mask],
]

export const addMarkRule = (rule: MarkRule): Uint8Array =>
  request(kinds.newRule, flags.add, ruleHead(rule.family), [...ruleAttributes(rule), [FRA_TABLE, rule.table]])

/** Removes the rule for a mark, whatever its table is. */
export const removeMarkRule = (rule: Omit<MarkRule, 'table'>): Uint8Array =>
  request(kinds.deleteRule, flags.command, ruleHead(rule.family), ruleAttributes(rule))

/** Requests the rules of a family. */
export const rulesRequest = (family: 4 | 6): Uint8Array =>
  request(kinds.getRule, flags.dump, ruleHead(family).fill(0, 1), [])

/** The mark of a rule with this priority and mask. */
export function readMark({ kind, body }: NetlinkMessage, priority: number, mask: number): number | undefined {
  if (kind !== kinds.newRule || body.byteLength < 12) return undefined
  const attributes = readAttributes(body, 12)
  const number = (type: number): number | undefined => readU32(attributes.get(type))
  return number(FRA_PRIORITY) === priority && number(FRA_FWMASK) === mask ? number(FRA_FWMARK) : undefined
}
