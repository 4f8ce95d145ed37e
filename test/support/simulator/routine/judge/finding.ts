/** The simulator's README describes each rule. */
export type Rule =
  | 'bystander'
  | 'needlessMove'
  | 'movesTwice'
  | 'ineligible'
  | 'wrongOwner'
  | 'gap'
  | 'overlap'
  | 'staleCache'
  | 'blackHole'
  | 'routedBlackHole'
  | 'wrongNextHop'
  | 'missingNextHop'
  | 'strayFrame'
  | 'unanswered'
  | 'groupSplit'
  | 'repeatedEvent'
  | 'error'

export const exceptionNames = ['replacedCheck', 'spreadWithUnknownHealth'] as const
export const transientNames = [
  'listsDiffer',
  'labelsDiffer',
  'closing',
  'rebalancing',
  'acquiredAgain',
] as const
export type Allowance = (typeof exceptionNames)[number] | (typeof transientNames)[number]

/** A VIP has broken a rule. */
export interface Finding {
  readonly rule: Rule
  readonly address: string
  readonly at: number
  readonly message: string
  /** The duration of a condition. */
  readonly ms?: number
  /** The documented exception or transient that explains the finding. */
  readonly allowance?: Allowance | undefined
}

export function isHarm({ allowance }: Finding): boolean {
  return allowance === undefined
}
