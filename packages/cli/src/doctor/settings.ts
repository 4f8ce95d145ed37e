import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { env } from 'node:process'
import type { SpeakerStatus } from '@carillon/core'
import { CarillonError, type Endpoint } from '@carillon/runtime'
import { definedFields, isRecord } from '@carillon/runtime/unstable'
import { speakerAt } from '../client.ts'
import type { FlagOrigins } from '../command-line/command.ts'
import type { DoctorOptions } from '../command-line/flags/doctor.ts'
import { nameOf } from '../command-line/flags/flag.ts'
import { fieldOfFlag } from '../config/flag-fields.ts'
import { parseEndpoint } from '../endpoint.ts'
import type { HostSettings } from '../host/settings.ts'
import { secretFile } from '../kubernetes/secret-file.ts'
import { localHttpAddress } from '../local-speaker/http-address.ts'
import { type SpeakerProcess, speakerProcesses } from '../local-speaker/process.ts'
import { type SpeakerSettings, settingsOfProcess } from '../local-speaker/settings.ts'
import type { SettingName } from './gossip.ts'

/** The settings that `doctor` checks. */
export interface DoctorSettings {
  readonly status: SpeakerStatus | undefined
  /** Whether a speaker's process is visible, even if it serves no HTTP. */
  readonly hasProcess: boolean
  readonly bind: Endpoint
  readonly join: readonly string[]
  readonly label: string | undefined
  /** `namedBy`: the speaker whose setting this is; absent if the user has named the file. */
  readonly key: { readonly path: string; readonly namedBy?: SpeakerProcess } | undefined
  /** Whether the members in `status` may be probed with `key`. */
  readonly trustsMembers: boolean
  readonly name: SettingName
}

/** Whether an address belongs to this host. */
export const isOwnAddress = (address: string): boolean =>
  ['0.0.0.0', '::'].includes(address) ||
  Object.values(networkInterfaces()).some(all => all?.some(own => own.address === address))

/**
 * Takes each setting from the flags, or else from `--config` or the running speaker.
 *
 * Any local user can serve HTTP. So a response selects a key file only if it comes from a visible speaker process, with
 * whose permissions the file is then read. Any other response adds no peer to a key that `doctor` has found by itself.
 */
export async function doctorSettings(
  options: DoctorOptions,
  origins: FlagOrigins,
  file: HostSettings | undefined,
): Promise<DoctorSettings> {
  const chosen = (key: 'http' | 'gossipBind'): string | undefined =>
    origins.has(key) ? options[key] : file?.origins[key] && file.values[key]
  const isOff = !origins.has('http') && chosen('http') === 'off'
  const http = isOff ? options.http : (chosen('http') ?? (await localHttpAddress(options.http)))
  const at = parseEndpoint('--http', http, 7472)
  const wanted = parseEndpoint('--gossip-bind', chosen('gossipBind') ?? options.gossipBind, 7946)
  const speakers = await speakerProcesses()
  const status = isOff ? undefined : await statusAt(http)

  const holding = ({ port }: Endpoint): SpeakerProcess | undefined =>
    speakers.find(({ ports }) => ports.includes(port))
  const isLocal = isOwnAddress(at.address)
  const responder = status && isLocal ? holding(at) : undefined
  const only = speakers.length === 1 && !origins.has('http') ? speakers[0] : undefined
  const speaker = chosen('gossipBind') ? holding(wanted) : (responder ?? holding(wanted) ?? only)
  const isVerified = speaker !== undefined && speaker === responder

  const givenKey = options.gossipKeyFile ?? mountedKeyFile()
  const mayReport = isVerified || (isLocal && !speaker && givenKey === undefined)
  const found: SpeakerSettings = file
    ? { ...file.values, hasFile: true }
    : ((mayReport ? reportedIn(status) : undefined) ?? (speaker ? settingsOfProcess(speaker) : {}))
  const path = givenKey ?? file?.values.gossipKeyFile
  const speakerKey =
    speaker && found.gossipKeyFile ? { path: found.gossipKeyFile, namedBy: speaker } : undefined
  const key = path === undefined ? speakerKey : { path }
  const name: SettingName = setting =>
    found.hasFile && !origins.has(setting) ? fieldOfFlag[setting] : nameOf(setting)
  return {
    status,
    hasProcess: speaker !== undefined,
    bind: parseEndpoint(
      name('gossipBind'),
      chosen('gossipBind') ?? found.gossipBind ?? options.gossipBind,
      7946,
    ),
    join: options.gossipJoin ?? found.gossipJoin ?? [],
    label: options.gossipLabel ?? found.gossipLabel,
    key,
    trustsMembers: key === undefined || givenKey !== undefined || (isVerified && !file),
    name,
  }
}

const statusAt = (http: string): Promise<SpeakerStatus | undefined> =>
  speakerAt(http)().catch((error: unknown) => {
    if (error instanceof CarillonError) return undefined
    throw error
  })

/** The active settings in a status. Speakers in Kubernetes report none. */
function reportedIn(status: unknown): SpeakerSettings | undefined {
  if (!isRecord(status) || !isRecord(status.settings)) return undefined
  const { bind, peers, keyFile, label, hasFile } = status.settings
  const text = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined)
  return {
    ...definedFields({ gossipBind: text(bind), gossipKeyFile: text(keyFile), gossipLabel: text(label) }),
    gossipJoin: [peers].flat().flatMap(peer => text(peer) ?? []),
    hasFile: hasFile === true,
  }
}

/** Path of the gossip key inside a speaker Pod. */
function mountedKeyFile(): string | undefined {
  const folder = env.METALLB_ML_SECRET_KEY_PATH
  return folder ? join(folder, secretFile) : undefined
}
