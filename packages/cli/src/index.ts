export { codes } from './codes.ts'
export { program } from './program.ts'
export type { Terminal } from './terminal.ts'
