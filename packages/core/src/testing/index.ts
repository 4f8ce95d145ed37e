export type {
  MemoryHost,
  MemoryLink,
  MemoryMachine,
  MemoryProcess,
  Packet,
  ProcessOptions,
  ProcessThread,
} from '@carillon/runtime/testing'
export {
  FakeClock,
  type LogLine,
  MemoryMembership,
  MemoryNetwork,
  type Path,
  RecordingLogger,
  RecordingMetrics,
  runBpf,
  seededRandom,
  settle,
} from '@carillon/runtime/testing'
export { type AnnouncerUnderTest, announcerContract, type ContractCheck } from './announcer-contract.ts'
