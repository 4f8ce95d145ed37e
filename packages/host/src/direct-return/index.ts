export { DirectReturn, type DirectReturnOptions } from './direct-return.ts'
export { directReturnStatus } from './direct-return-status.ts'
export { type OpenDirectReturnOptions, openDirectReturn } from './open-direct-return.ts'
export { directTable } from './rules/syntax.ts'
