export {
  FakeClock,
  type LogLine,
  type MemoryHost,
  type MemoryLink,
  type MemoryMachine,
  MemoryMembership,
  MemoryNetwork,
  type MemoryProcess,
  type Packet,
  type Path,
  type ProcessOptions,
  type ProcessThread,
  RecordingLogger,
  RecordingMetrics,
  runBpf,
  seededRandom,
  settle,
} from '@carillon/runtime/testing'
export { announcerContext } from '../speaker/announcers/announcer-context.ts'
export { type AnnouncerUnderTest, announcerContract, type ContractCheck } from './announcer-contract.ts'
