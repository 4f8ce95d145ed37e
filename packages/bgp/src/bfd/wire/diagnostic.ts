/** Why a session last left the state Up, by code (RFC 5880 section 4.1, Diag; 9 is of RFC 6428). */
const names = [
  'no diagnostic',
  'control detection time expired',
  'echo function failed',
  'neighbor signaled session down',
  'forwarding plane reset',
  'path down',
  'concatenated path down',
  'administratively down',
  'reverse concatenated path down',
  'mis-connectivity defect',
] as const

/** The codes that this implementation sends. */
export const diagnostics = {
  none: 0,
  detectionTimeExpired: 1,
  echoFailed: 2,
  neighborDown: 3,
  pathDown: 5,
  adminDown: 7,
} as const

/** The RFC's name for a diagnostic code, or `diagnostic 17` for an unassigned code. */
export const describeDiagnostic = (code: number): string => names[code] ?? `diagnostic ${code}`
